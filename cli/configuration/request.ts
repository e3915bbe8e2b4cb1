import { resolve } from "node:path";
import { Errno, errnoOf, NineError, O, pieces, reasonOf, type Tree } from "../../9p/mod.ts";
import { CONFIG_BYTES_MAX } from "../../node/config/mod.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { quoteWord } from "../../servers/ctl/mod.ts";
import { Exit } from "../base/exit.ts";
import { homeOf, isHome } from "../base/home.ts";
import { withHome } from "../mesh/take_home.ts";
import { type ConnectOptions, connectToNode } from "../base/connect.ts";
import { type Answer, parseRequest } from "../../services/configuration/requests.ts";
import { answerWithoutNode } from "../../services/configuration/stopped_node.ts";

const CTL = "/configuration/ctl";

/** Gives a line to the owner of the configuration, with the contents of `file` (`-`: the standard input). Works without a node. */
export async function request(
  options: ConnectOptions,
  line: readonly string[],
  file?: string,
): Promise<Answer> {
  const contents = file === undefined ? undefined : await contentsOf(file);
  const name = file === "-" ? "stdin" : file?.replaceAll("\n", " ");
  return await requestWith(options, line, name, contents);
}

/** Like `request`, with contents that are already read. Errors call them `name`. */
export async function requestWith(
  options: ConnectOptions,
  line: readonly string[],
  name?: string,
  contents?: Uint8Array,
): Promise<Answer> {
  const words = contents ? [...line, `name=${name}`, `bytes=${contents.length}`] : line;
  if (words.some((word) => word.includes("\n"))) {
    throw new Exit("usage", "A path must not contain a line break");
  }
  async function withoutNode(home: string): Promise<Answer> {
    const { SERVICE_KEYS }: typeof import("../../services/mod.ts") = await import(
      import.meta.resolve("../../services/mod.ts")
    );
    return await answerWithoutNode(home, SERVICE_KEYS, parseRequest(words), contents);
  }
  // Taking a home would create it.
  if (line[0] === "plan" && options.addr === undefined && !isHome(homeOf(options.home))) {
    return await withoutNode(homeOf(options.home));
  }
  return await withHome(options, async () => {
    await using tree = await connectToNode(options);
    return await ask(tree, words, contents);
  }, withoutNode);
}

async function ask(
  tree: Tree,
  words: readonly string[],
  contents: Uint8Array = new Uint8Array(),
): Promise<Answer> {
  await using file = await tree.open(CTL, O.RDWR).catch((thrown) => {
    const why = errnoOf(thrown) === Errno.ENOENT
      ? "a mount hides /configuration: after lux9 down, this command works on lux9.yaml"
      : "only the node's owner may see and change its configuration";
    throw new NineError(errnoOf(thrown), `${CTL} cannot be opened (${reasonOf(thrown)}): ${why}`);
  });
  async function answer(): Promise<string> {
    const parts: Uint8Array[] = [];
    for await (const piece of pieces(file, { size: 0 })) parts.push(piece.slice());
    return new TextDecoder().decode(concatenate(parts));
  }
  const bytes = concatenate([new TextEncoder().encode(`${words.map(quoteWord).join(" ")}\n`), contents]);
  try {
    for (let done = 0; done < bytes.length;) {
      done += await file.write(done, bytes.subarray(done, done + file.iounit));
    }
  } catch (thrown) {
    throw new NineError(errnoOf(thrown), (await answer().catch(() => "")).trimEnd() || reasonOf(thrown));
  }
  return JSON.parse(await answer());
}

export async function contentsOf(file: string): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let length = 0;
  try {
    const source = file === "-" ? Deno.stdin : await Deno.open(resolve(withUserFolder(file)));
    for await (const part of source.readable) {
      parts.push(part);
      if ((length += part.length) > 2 * CONFIG_BYTES_MAX) {
        throw new Error(`the limit is ${CONFIG_BYTES_MAX} characters`);
      }
    }
  } catch (thrown) {
    throw new NineError(errnoOf(thrown), `${file} cannot be read: ${reasonOf(thrown)}`);
  }
  return concatenate(parts);
}
