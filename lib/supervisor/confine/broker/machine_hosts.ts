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
  const [, ndots = "1"] = /^options[ \t].*\bndots:(\d+)/m.exec(textOf("/etc/resolv.conf")) ?? [];
  if (name.split(".").length <= Number(ndots) || /\.local(host)?$/i.test(name)) return true;
  return new RegExp(`^[^#\\n]*[ \\t]${name.replaceAll(".", "\\.")}(?![^\\s#])`, "im").test(
    textOf("/etc/hosts"),
  );
}

function textOf(path: string): string {
  return ignoreErrnoSync(["ENOENT", "EACCES"], () => Deno.readTextFileSync(path)) ?? "";
}
