/** Requests and checks that the tests of the HTTP core share. */
import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { type FileInfo, isPartName } from "../../faces/client/files/mod.ts";
import { within } from "../support/slowness.ts";
import type { HttpRig, RigRequest } from "./rig.ts";

export const FILES = "/api/v1/files";
export const ALICE = "users: {alice: {uid: 2001}}";

/** The body of an answer that must have this status. */
export async function expect(status: number, answer: Response | Promise<Response>): Promise<string> {
  const response = await answer;
  const text = await response.text();
  assert.equal(
    response.status,
    status,
    `${response.url.slice(0, 200)}: ${response.status} ${text.slice(0, 500)}`,
  );
  return text;
}

export function get(rig: HttpRig, path: string, init?: RigRequest): Promise<string> {
  return expect(200, rig.fetch(FILES + path, init));
}

export function put(rig: HttpRig, path: string, body: BodyInit, init?: RigRequest): Promise<Response> {
  return rig.fetch(`${FILES}${path}?parents=true`, { method: "PUT", body, ...init });
}

export async function names(rig: HttpRig, path: string, init?: RigRequest): Promise<string[]> {
  const { entries } = JSON.parse(await expect(200, rig.fetch(`/api/v1/list?path=${path}`, init)));
  return entries.map(({ name }: FileInfo) => name).sort();
}

/** The sizes of the unfinished files in a directory, by 9P. */
export async function parts(rig: HttpRig, dir: string): Promise<number[]> {
  await using tree = await Tree.dial(rig.node.socket);
  const found = (await Array.fromAsync(tree.list(dir))).filter(({ name }) => isPartName(name));
  return await Promise.all(
    found.map(({ name }) => tree.stat(`${dir}/${name}`).then(({ size }) => size, () => -1)),
  );
}

/** Sends what `fetch` would correct or refuse. `line` is `GET /path`. */
export async function raw(
  rig: HttpRig,
  line: string,
  headers: Record<string, string | number> = {},
  body = "",
): Promise<Deno.Conn> {
  const all = { host: "localhost", authorization: `Bearer ${rig.token}`, connection: "close", ...headers };
  const head = Object.entries(all).map((pair) => `${pair.join(": ")}\r\n`).join("");
  const conn = await Deno.connect({ hostname: "127.0.0.1", port: rig.port });
  let bytes = new TextEncoder().encode(`${line} HTTP/1.1\r\n${head}\r\n${body}`);
  while (bytes.length > 0) bytes = bytes.subarray(await conn.write(bytes));
  return conn;
}

/** All that comes until the node closes the connection, or until it matches `end`. */
export async function answerOf(connecting: Deno.Conn | Promise<Deno.Conn>, end?: RegExp): Promise<string> {
  using conn = await connecting;
  const bytes = new Uint8Array(65_536);
  for (let text = "";;) {
    if (end?.test(text)) return text;
    const count = await within(15_000, conn.read(bytes).catch(() => null));
    assert.ok(count !== undefined, `The connection stays open after ${JSON.stringify(text)}`);
    if (count === null) return text;
    text += new TextDecoder().decode(bytes.subarray(0, count));
  }
}
