import { c } from "../../../os/libc/mod.ts";

/** The same on x86_64 and aarch64. */
export const SIGNALS = {
  SIGHUP: 1,
  SIGINT: 2,
  SIGQUIT: 3,
  SIGKILL: 9,
  SIGTERM: 15,
  SIGCHLD: 17,
  SIGCONT: 18,
  SIGWINCH: 28,
} as const;

const PR_SET_CHILD_SUBREAPER = 36;

/** A descendant whose parent ends becomes a child of this process from now on, and not of init. */
export function adoptOrphans(): void {
  c.prctl(PR_SET_CHILD_SUBREAPER, 1n);
}
