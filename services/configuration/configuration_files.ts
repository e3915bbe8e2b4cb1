import { type FileServer, NineError, reasonOf, type RequestContext } from "../../9p/mod.ts";
import { ctl, type CtlFile, splitWords } from "../../servers/ctl/mod.ts";
import { yamlText } from "../../lib/yaml/mod.ts";
import { fixedTree } from "../../node/mounts/fixed_tree.ts";
import { jsonText, statusText } from "../../node/service/status_text.ts";
import { isOwnerByName } from "../../node/users/mod.ts";
import { answerRequest, parseRequest, type Request } from "./requests.ts";
import { changeLines, generationLines, listGenerations } from "./descriptions.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";
import { checkOwnerKeys, shownTo } from "./owner_keys.ts";

const LINE_BYTES_MAX = 16_384;
const utf8 = new TextEncoder();

/** A request that has come in part, on one open file. */
interface Pending {
  readonly line: string;
  readonly request: Request;
  readonly contents: Uint8Array | undefined;
  filled: number;
}

/**
 * `/configuration`, for the owner only. `ctl` takes a line, and then the `bytes=COUNT` that it announces, in any number of
 * writes. The last write does the work. Reading the same open file gives the answer as JSON, or the reason of a failure.
 */
export function configurationFiles(
  context: ServiceContext,
): FileServer<object> {
  const { configuration, owned, audit } = context;
  const file = (text: CtlFile["text"]): CtlFile => ({ mode: 0o400, text });
  function twins<T>(name: string, value: () => T | Promise<T>, text: (value: T) => string) {
    return {
      [name]: file(async () => text(await value())),
      [`${name}.json`]: file(async () => jsonText(await value())),
    };
  }
  const lines = (lines: readonly string[]) => lines.map((line) => `${line}\n`).join("");
  const { generations } = configuration;
  const files = ctl({
    ctl: { mode: 0o600, answer: () => "" },
    "running.yaml": file((call) => shownTo(call, configuration.text)),
    ...twins("status", () => configuration.status(), (status) => statusText({ ...status })),
    // An invalid lux9.yaml must not stop programs that read every file of the tree.
    ...twins(
      "plan",
      () => configuration.plan().catch((thrown) => ({ error: reasonOf(thrown) })),
      (plan) => lines("error" in plan ? [plan.error] : changeLines(plan.changes)),
    ),
    ...twins("generations", () => listGenerations(generations), (all) => lines(generationLines(all))),
    texts: () =>
      Object.fromEntries(generations.index.generations.map(({ number }) => [
        `${number}.yaml`,
        file((call) => {
          const contents = generations.required(number);
          return shownTo(call, typeof contents === "string" ? contents : yamlText(contents));
        }),
      ])),
  }, owned);

  const pending = new WeakMap<object, Pending>();

  /** Returns the answer once the request is complete. */
  async function take(handle: object, data: Uint8Array, call: RequestContext): Promise<string> {
    let now = pending.get(handle);
    pending.delete(handle);
    if (now === undefined) {
      const end = data.includes(10) ? data.indexOf(10) : data.length;
      if (end > LINE_BYTES_MAX) {
        throw new NineError("EMSGSIZE", `A line of ${end} bytes; the limit is ${LINE_BYTES_MAX}`);
      }
      const line = new TextDecoder().decode(data.subarray(0, end));
      const request = parseRequest(splitWords(line));
      const bytes = "bytes" in request ? request.bytes : undefined;
      now = { line, request, contents: bytes === undefined ? undefined : new Uint8Array(bytes), filled: 0 };
      data = data.subarray(end + 1);
    }
    const { line, request, contents } = now;
    const missing = (contents?.length ?? 0) - now.filled;
    if (data.length > missing) {
      throw new NineError(
        "EINVAL",
        `${data.length - missing} bytes more came than ${JSON.stringify(line)} announces`,
      );
    }
    contents?.set(data, now.filled);
    now.filled += data.length;
    if (data.length < missing) {
      pending.set(handle, now);
      return "";
    }
    const answer = await answerRequest(
      configuration,
      request,
      contents,
      (next) => checkOwnerKeys(call, context.config, next),
    );
    if (request.verb !== "plan") {
      audit.recordCommand(call.user.name, line, "/configuration/ctl");
    }
    return jsonText(answer);
  }

  const server: typeof files = {
    ...files,
    open(node, flags, call) {
      // Changing the configuration can mount any folder of the machine, so no policy can grant it.
      if (
        !isOwnerByName(call.user, owned.uid) && files.name(node) !== "/" &&
        files.name(node) !== "texts"
      ) {
        throw new NineError("EACCES", `Only ${owned.uid} may see and change the configuration`);
      }
      return files.open!(node, flags, call);
    },
    async write(_node, handle, _offset, data, call) {
      const count = data.length;
      try {
        handle.bytes = utf8.encode(await take(handle, data, call));
      } catch (thrown) {
        handle.bytes = utf8.encode(`${reasonOf(thrown)}\n`);
        throw thrown;
      }
      return count;
    },
  };
  return fixedTree(
    server as FileServer<object>,
    "/configuration has fixed files: change it with lux9 apply, or write to its ctl",
  );
}
