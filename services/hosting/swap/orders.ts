import { z } from "zod";
import { duration } from "../../../lib/amount_schemas.ts";
import { errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import { keepVersion } from "../versions.ts";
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
  { name, swaps }: { readonly name: string; readonly swaps: Swapper },
  { home, config }: ServiceContext,
  source: Code | "previous" | undefined,
  probationSeconds: number | undefined,
): Promise<Swapped> {
  if (config.servers?.[name] === undefined) {
    throw new NineError(
      "EINVAL",
      `${name} serves a mount of lux9.yaml with Lux9's own code: it has no other version`,
    );
  }
  async function copied(given: Code): Promise<Code> {
    const code = { ...codeOf(given), version: undefined };
    try {
      return { ...code, version: await keepVersion(home, name, code) };
    } catch (thrown) {
      swaps.history.add("failed", reasonOf(thrown));
      throw new NineError(errnoOf(thrown), `The server ${name} was not swapped: ${reasonOf(thrown)}`);
    }
  }
  const swapped =
    await (source === "previous"
      ? swaps.rollback({ probationSeconds })
      : swaps.swap(() => copied(source ?? swaps.code), { probationSeconds }));
  await swaps.recorder.written;
  return swapped;
}
