/** Finds hosts with this machine's resolver, as any other program does. */
import { lookup } from "node:dns/promises";
import { ignoreErrnoSync } from "../../../../os/mod.ts";
import { Slots } from "../../../async/slots.ts";

/** Each lookup blocks one of Deno's few dozen threads, which the broker needs for its own waits too. */
const threads = new Slots(16);
/** A client asks for both kinds of address at once, and asks again if the answer is late. One lookup serves all of that. */
const lookups = new Map<string, Promise<string[]>>();

export function addressesOf(name: string): Promise<string[]> {
  return lookups.getOrInsertComputed(name, async () => {
    const giveBack = await threads.take();
    try {
      // By default, Deno reverses the resolver's order.
      return (await lookup(name, { all: true, order: "verbatim" })).map(({ address }) => address);
    } finally {
      lookups.delete(name);
      giveBack();
    }
  });
}

/**
 * Whether the resolver looks elsewhere before it asks a name server for that very name: in multicast DNS, in hosts(5), or with fewer
 * dots than `ndots` of resolv.conf(5), in the search domains. The name has only letters, digits, `_`, `-` and dots.
 */
export function isLocalName(name: string): boolean {
  if (name.split(".").length <= resolverOptions().ndots || /\.local(host)?$/i.test(name)) return true;
  return new RegExp(`^[^#\\n]*[ \\t]${name.replaceAll(".", "\\.")}(?![^\\s#])`, "im").test(
    textOf("/etc/hosts"),
  );
}

/** The options of resolv.conf(5), with its defaults and bounds. */
export function resolverOptions(
  text = textOf("/etc/resolv.conf"),
): { ndots: number; timeoutMs: number; attempts: number } {
  const option = (name: string, usual: number, least: number, most: number): number => {
    const [, value = usual] = new RegExp(`^options[ \\t].*\\b${name}:(\\d+)`, "m").exec(text) ?? [];
    return Math.min(Math.max(Number(value), least), most);
  };
  return {
    ndots: option("ndots", 1, 0, 15),
    timeoutMs: 1000 * option("timeout", 5, 1, 30),
    attempts: option("attempts", 2, 1, 5),
  };
}

function textOf(path: string): string {
  return ignoreErrnoSync(["ENOENT", "EACCES"], () => Deno.readTextFileSync(path)) ?? "";
}
