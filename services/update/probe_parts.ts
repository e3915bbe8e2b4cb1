import { parse } from "yaml";
import { Tree } from "../../9p/mod.ts";
import { askServers, order } from "../../faces/client/control/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { within } from "../../lib/async/pause.ts";
import { parseListen } from "../../node/config/mod.ts";
import { Errno, errnoOf, ignoreErrno, reasonOf } from "../../os/mod.ts";

/** The servers, folders and listeners of a node by name, each with its trouble if it does not work. */
export type Parts = Map<string, string | undefined>;

interface SyncRow {
  readonly folder?: string;
  readonly file?: string;
  readonly state: string;
  readonly reason?: string;
}

const PROBE_MS = 15_000;
/** A folder is `syncing` before it fails. The scan of a large one takes longer than a trial may wait. */
const SETTLE_MS = 5000;

/** Tries each part as a client would. It uses only files that the previous release has, since a version on trial also asks its predecessor. */
export async function probeParts(tree: Tree): Promise<Parts> {
  const parts: Parts = new Map();
  const probes: Promise<unknown>[] = [];
  const signal = AbortSignal.timeout(PROBE_MS);
  const read = async (path: string) => JSON.parse(await tree.readText(path, undefined, signal));
  const probe = (name: string, use: Promise<unknown>) =>
    probes.push(orAborted(use, signal).then(() => undefined, reasonOf).then((why) => parts.set(name, why)));
  async function list(path: string): Promise<void> {
    for await (const _ of tree.list(path, signal)) break;
  }

  const servers = await askServers<{ name: string; at: string | null; trouble?: string }[]>(tree, ["ls"]);
  for (const { name, at, trouble } of servers) {
    // The listing starts a lazy server.
    if (trouble === undefined) probe(`the server ${name}`, list(at ?? `/srv/${name}`));
    else parts.set(`the server ${name}`, trouble);
  }
  // Not by the schema: before a rollback, the text belongs to a later version.
  const config = parse(await ignoreErrno(["ENOENT"], tree.readText("/configuration/running.yaml")) ?? "");
  for (const { at, host } of config?.mounts ?? []) if (host) probe(`the folder at ${at}`, list(at));

  const { listen, http = [], httpTrouble }: { listen: string[]; http?: string[]; httpTrouble?: string } =
    await read("/status.json");
  // The first is the home's own socket, whose path need not fit a dial string.
  for (const text of listen.slice(1)) probe(`the listener ${text}`, attach(text, signal));
  // By number, since port 0 gives each version another URL.
  for (const [i, url] of http.entries()) probe(`HTTP listener ${i + 1}`, request(new URL(url), signal));
  parts.set("the HTTP certificates", httpTrouble);
  parts.set("the mesh's listener", (await ignoreErrno(["ENOENT"], read("/mesh/status.json")))?.listenTrouble);

  const syncRows = async (): Promise<
    SyncRow[]
  > => [...await read("/folders.json"), ...await read("/links.json")];
  const settling = (await syncRows()).map(({ folder, file }) =>
    order(tree, ["wait", folder ?? file!], "/folders.ctl")
  );
  await within(SETTLE_MS, Promise.allSettled(settling));
  for (const { folder, file, state, reason = state } of await syncRows()) {
    const name = folder === undefined ? `the link ${file}` : `the folder ${folder}`;
    const isDown = ["failing", "missing", "waiting"].includes(state);
    parts.set(name, isDown ? reason : undefined);
    parts.set(`the files of ${name}`, isDown || state === "incomplete" ? reason : undefined);
  }
  await Promise.all(probes);
  return parts;
}

async function attach(text: string, signal: AbortSignal): Promise<void> {
  const { address } = parseListen(text);
  if (address.net === "tcp" && address.port === 0) return;
  try {
    await using _ = await Tree.dial(address, { signal });
  } catch (thrown) {
    // A refusal is an answer too.
    if (errnoOf(thrown) !== Errno.EACCES) throw thrown;
  }
}

/** Of a listener with TLS, only the port is tried. */
async function request({ protocol, host, hostname, port }: URL, signal: AbortSignal): Promise<void> {
  const isPlain = protocol === "http:";
  const address = { hostname: hostname.replace(/^\[|\]$/g, ""), port: Number(port) || (isPlain ? 80 : 443) };
  using connection = await Deno.connect({ ...address, signal });
  if (!isPlain) return;
  await connection.write(new TextEncoder().encode(`GET / HTTP/1.1\r\nHost: ${host}\r\n\r\n`));
  const head = new Uint8Array("HTTP/1.1 200".length);
  const answer = new TextDecoder().decode(
    head.subarray(0, await orAborted(connection.read(head), signal) ?? 0),
  );
  if (!/ [1-4]\d\d$/.test(answer)) throw new Error(`${host} answers ${JSON.stringify(answer)}`);
}
