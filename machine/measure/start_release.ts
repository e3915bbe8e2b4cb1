/**
 * `start_release.ts FOLDER ENVIRONMENT COMMAND…` has a release on the disk measured, and then becomes its command. It runs from the
 * initramfs, since not even that release's Deno may run before.
 */
import { Buffer } from "node:buffer";
import { c, errno, failure } from "../../os/libc/mod.ts";
import { measure } from "./client.ts";

const [folder, added, ...command] = Deno.args;
await measure({ kind: "release", folder });
const variables = Object.entries({ ...Deno.env.toObject(), ...JSON.parse(added) }).map((pair) =>
  pair.join("=")
);
const strings = [command, variables].map((list) => list.map((text) => Buffer.from(`${text}\0`)));
const { of, value } = Deno.UnsafePointer;
const [argv, envp] = strings.map((list) => BigUint64Array.of(...list.map((bytes) => value(of(bytes))), 0n));
c.execve(strings[0][0], argv, envp);
throw failure(errno(), `Starting ${command[0]}`);
