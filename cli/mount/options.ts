import { ALLOW_STALE_SUFFIX } from "../../9p/client_only.ts";
import { parseDurationIn } from "../../lib/amounts.ts";
import { Exit } from "../base/exit.ts";
import type { ConnectOptions } from "../base/connect.ts";

export interface MountOptions extends ConnectOptions {
  /** `NODE:PATH` as typed. `aname` is the same folder in this node's tree. */
  readonly source?: string;
  readonly with?: string;
  readonly dryRun?: boolean;
  readonly foreground?: boolean;
  /** As typed. */
  readonly wait?: string;
  readonly allowOther?: boolean;
  readonly allowStale?: boolean;
  readonly containLinks?: boolean;
  readonly readOnly?: boolean;
  /** The same as mount(8) writes them. */
  readonly options?: string;
}

const WAIT_SEC = 60;
const WAIT_SEC_MAX = 7 * 24 * 3600;
/** Options that mount(8) and mount.fuse3 pass on, and that are ignored here. */
const IGNORED = /^(rw|(no)?(dev|suid|auto|atime)|exec|relatime|defaults|nofail|_netdev|x-.*|)$/;

/** How long programs wait for a server that is away, ms. */
export function waitMsOf({ wait = `${WAIT_SEC}` }: MountOptions): number {
  const seconds = parseDurationIn("s", wait);
  if (seconds <= WAIT_SEC_MAX) return seconds * 1000;
  throw new Exit(
    "usage",
    `--wait ${wait}: write a number of seconds from 0 to ${WAIT_SEC_MAX}, or a time as 5m`,
  );
}

/** The aname to attach with. Its suffix tells a node of `--allow-stale`, since 9pfuse and v9fs can pass nothing else. */
export function attachName(
  { aname, allowStale }: Pick<MountOptions, "aname" | "allowStale">,
): string | undefined {
  return allowStale ? `${aname ?? ""}${ALLOW_STALE_SUFFIX}` : aname;
}

/** The options with those of `-o` among them. */
export function withListedOptions(options: MountOptions): MountOptions {
  return (options.options ?? "").split(",").reduce((all, word) => {
    const [, name, value] = /^(addr|home|aname|wait)=(.*)$/.exec(word) ?? [];
    if (name !== undefined) {
      if ((all[name as keyof MountOptions] ?? value) !== value) {
        throw new Exit("usage", `${name} is given more than once with different values: give only one`);
      }
      return { ...all, [name]: value };
    }
    if (word === "allow_other") return { ...all, allowOther: true };
    if (word === "allow_stale") return { ...all, allowStale: true };
    if (word === "ro") return { ...all, readOnly: true };
    if (IGNORED.test(word)) return all;
    throw new Exit(
      "usage",
      `-o ${word}: known are addr=, home=, aname=, wait=, allow_other, allow_stale and ro`,
    );
  }, options);
}
