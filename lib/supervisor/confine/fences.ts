/** The report of /proc/NAME/fences. */
import { escapeText } from "../../text/escape.ts";
import type { Capability } from "./capabilities.ts";
import { SINCE } from "./landlock.ts";
import type { Grants } from "./schema.ts";

/** One protection of a running server. */
export interface Fence {
  readonly holds: "yes" | "partly" | "no";
  /** `landlock`, `seccomp`, `cgroup`, `rlimit` and so on. `node` is a decision of the node. */
  readonly by: readonly string[];
  readonly detail: string;
}

/** The protections of one process. It has started only because the kernel accepted each of them. */
export interface Fences {
  /** 0 if the kernel has no Landlock. */
  readonly landlockAbi: number;
  readonly fences: Readonly<Record<string, Fence>>;
}

export interface Confinement {
  readonly landlockAbi: number;
  readonly grants: Grants;
  readonly capabilities: readonly Capability[];
  readonly hasState: boolean;
  readonly hasBroker: boolean;
}

/** A line for each protection. */
export function fencesText({ fences }: Fences): string {
  return Object.entries(fences).map(([name, { holds, by, detail }]) =>
    `${name.padEnd(12)}${holds.padEnd(8)}${(by.join("+") || "-").padEnd(18)}${escapeText(detail)}\n`
  ).join("");
}

/** All fences but the limits. */
export function fencesOf(
  { landlockAbi, grants, capabilities, hasState, hasBroker }: Confinement,
): Record<string, Fence> {
  const yes = (by: string[], detail: string): Fence => ({ holds: "yes", by, detail });
  const listed = (...keys: Exclude<keyof Grants, "unconfined" | "network">[]) =>
    keys.flatMap((key) => grants[key]?.length ? [`${key} ${grants[key].join(" ")}`] : []);
  const addresses = listed("connect", "listen");
  const confining: Record<string, Fence> = {
    files: yes(
      ["landlock"],
      [
        `ABI ${landlockAbi}: its code${hasState ? " and state folder" : ""}`,
        ...listed("read", "write", "devices", "readDisks", "writeDisks"),
        ...landlockAbi < SINCE.refer ? ["moving a file to another folder needs Linux 5.19"] : [],
      ].join("; "),
    ),
    attributes: hasBroker
      ? yes(["seccomp", "node"], "changes modes, owners, times and xattrs only where it may write")
      : yes(["seccomp"], "changes no modes, owners, times or xattrs"),
    names: {
      holds: "no",
      by: [],
      detail: listed("read", "write").length > 0
        ? "can stat any path, read its xattrs and watch it for changes"
        : "can stat any path",
    },
    sockets: grants.network && hasBroker
      ? {
        holds: "partly",
        by: ["seccomp", "node"],
        detail: "TCP and UDP with any address, but no TCP to the node",
      }
      : addresses.length > 0 && hasBroker
      ? yes(["seccomp", "node"], `TCP only: ${addresses.join("; ")}`)
      : yes(["seccomp"], "connects and listens nowhere"),
    children: yes(["seccomp"], "starts threads, and no process"),
    signals: yes(landlockAbi >= SINCE.scopes ? ["seccomp", "landlock"] : ["seccomp"], "only to itself"),
    privileges: capabilities.length === 0
      ? yes(["no_new_privs"], "no capabilities")
      : { holds: "partly", by: ["no_new_privs"], detail: `keeps ${capabilities.join(" ")}` },
  };
  if (grants.unconfined) {
    for (const name of Object.keys(confining)) {
      confining[name] = { holds: "no", by: [], detail: "granted: unconfined" };
    }
  } else if (landlockAbi === 0) {
    // Native code that can write the user's files can make another program act for it.
    for (const [name, fence] of Object.entries(confining)) {
      confining[name] = ["files", "attributes", "names"].includes(name)
        ? { holds: "no", by: [], detail: "this kernel has no Landlock" }
        : { ...fence, holds: "partly" };
    }
  }
  return { ...confining, inherited: yes(["node"], "no descriptor, variable or terminal of the node") };
}
