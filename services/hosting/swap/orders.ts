import { z } from "zod";
import { duration } from "../../../lib/amount_schemas.ts";
import { errnoOf, ignoreErrno, NineError, reasonOf } from "../../../os/mod.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { codeIndex } from "../../../node/config/mod.ts";
import type { ServerLog } from "../server_log.ts";
import { sourceFile, withStartAdvice } from "../programs/mod.ts";
import { hasCopy, keepVersion, liveCodeWarning } from "../versions.ts";
import type { Swapped, Swapper } from "./swapper.ts";
import { type Code, codeOf } from "./version.ts";
import type { ServiceContext } from "../../../node/service/declaration.ts";

const probation = duration("s", z.number().min(0).max(100_000, "at most 100000 seconds, about 27 hours"))
  .optional();

/** The JSON behind `rollback NAME` and `swap NAME` in /servers.ctl. */
export const ROLLBACK_ORDER = z.strictObject({ probation });
export const SWAP_ORDER = z.strictObject({
  probation,
  module: z.unknown().optional(),
  exec: z.unknown().optional(),
  builtin: z.unknown().optional(),
});

/** Swaps on the owner's word, and resolves when lux9.yaml says so too. Without a source, the present one is read again. */
export async function obeySwap(
  { name, swaps, log }: { readonly name: string; readonly swaps: Swapper; readonly log: ServerLog },
  { home, config }: ServiceContext,
  source: Code | "previous" | undefined,
  probationSeconds: number | undefined,
): Promise<Swapped & { warning?: string }> {
  requireSwappable(name, config);
  const { grants } = config.servers![name];
  let warning: string | undefined;
  async function copied(given: Code): Promise<Code> {
    const code = { ...codeOf(given), version: undefined };
    try {
      return {
        ...code,
        version: await keepVersion(home, name, { ...code, grants }, (text) => warning = text),
      };
    } catch (thrown) {
      swaps.history.add("failed", reasonOf(thrown));
      log.add("lux9", `failed: ${reasonOf(thrown)}`);
      throw new NineError(errnoOf(thrown), `The server ${name} was not swapped: ${reasonOf(thrown)}`);
    }
  }
  async function previous(): Promise<Code> {
    const code = await previousCode(name, swaps, home, config);
    warning = await liveCodeWarning(home, name, { ...code, grants })
      .catch((thrown) =>
        `The rollback may be incomplete, since the granted code could not be checked: ${reasonOf(thrown)}`
      );
    return code;
  }
  const swapped =
    await (source === "previous"
      ? swaps.swap(previous, { probationSeconds })
      : swaps.swap(() => copied(source ?? swaps.code), { probationSeconds }).catch((thrown) => {
        if (warning) log.add("lux9", warning);
        const reason = withStartAdvice(reasonOf(thrown), source ?? swaps.code);
        throw reason === reasonOf(thrown) ? thrown : new NineError(errnoOf(thrown), reason);
      }));
  await swaps.recorder.written;
  return { ...swapped, warning };
}

/** The code that `obeySwap` would start. It is neither copied nor run. */
export async function checkSwap(
  { name, swaps }: { readonly name: string; readonly swaps: Swapper },
  { home, config }: ServiceContext,
  source: Code | "previous" | undefined,
): Promise<Code> {
  requireSwappable(name, config);
  if (source === "previous") return await previousCode(name, swaps, home, config);
  const code = source ?? swaps.code;
  const file = sourceFile(home, code);
  if (file === undefined || await ignoreErrno(["ENOENT"], Deno.stat(file))) return code;
  throw new NineError("ENOENT", `The server ${name} cannot be swapped: there is no file ${file}`);
}

/** The version before the last swap. Throws if the node would start other code in its place. */
async function previousCode(
  name: string,
  swaps: Swapper,
  home: string,
  config: ServiceContext["config"],
): Promise<Code> {
  const code = swaps.previousCode();
  if (code.builtin || await hasCopy(home, name, { ...code, grants: config.servers![name].grants })) {
    return code;
  }
  const fileOf = ({ module, exec }: Code) => module ?? exec?.[codeIndex(exec)];
  // The swap went from installed software to another program, and so has not replaced it.
  if (sourceFile(home, code) === undefined && fileOf(code) !== fileOf(swaps.code)) return code;
  const words = code.exec ? ["--exec", "--", ...code.exec] : [code.module!];
  throw new NineError(
    "ENOENT",
    `The server ${name} was not rolled back: the node has no copy of the earlier ${fileOf(code)}. ` +
      `Restore that code if it has changed, then run lux9 server swap ${name} ${
        words.map(shellWord).join(" ")
      }`,
  );
}

function requireSwappable(name: string, config: ServiceContext["config"]): void {
  if (config.servers?.[name] === undefined) {
    throw new NineError(
      "EINVAL",
      `${name} serves a mount of lux9.yaml with Lux9's own code: it has no other version`,
    );
  }
}
