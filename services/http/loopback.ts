/** The port of the listener that `lux9 open` has made. It is kept, since offline edits and share links belong to one address. */
import { randomInt } from "node:crypto";
import { join } from "node:path";
import { httpFolder } from "../../node/home/mod.ts";
import { ignoreErrno, NineError, replaceFile } from "../../os/mod.ts";

/** Below the ports that Linux gives to outgoing connections, one of which could take it while the node is down. */
const PORTS = { first: 20_000, end: 30_000 };
const TRIES_MAX = 100;

/** Undefined if there is no such listener. */
export async function keptPort(home: string): Promise<number | undefined> {
  const port = Number(await ignoreErrno(["ENOENT", "ENOTDIR"], Deno.readTextFile(fileIn(home))));
  return Number.isInteger(port) && port > 0 && port < 65_536 ? port : undefined;
}

export async function keepPort(home: string, port: number | undefined): Promise<void> {
  if (port === undefined) return await ignoreErrno(["ENOENT"], Deno.remove(fileIn(home)));
  await Deno.mkdir(httpFolder(home), { recursive: true, mode: 0o700 });
  await replaceFile(fileIn(home), `${port}\n`);
}

export function freePort(): number {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const port = randomInt(PORTS.first, PORTS.end);
    try {
      Deno.listen({ hostname: "127.0.0.1", port }).close();
      return port;
    } catch (thrown) {
      if (!(thrown instanceof Deno.errors.AddrInUse)) throw thrown;
    }
  }
  throw new NineError("EBUSY", "No free port was found on 127.0.0.1: name one under http in lux9.yaml");
}

function fileIn(home: string): string {
  return join(httpFolder(home), "loopback.port");
}
