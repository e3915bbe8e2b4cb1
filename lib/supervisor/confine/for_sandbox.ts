/** The launcher and the limits, for faces/sandbox, which starts its processes with other fences. */
export { Cgroup } from "./cgroup.ts";
export { checked } from "./descriptors.ts";
export { readable } from "../../io/readable.ts";
export { aboveChannel, addSending, Launch, launcherDescriptor } from "./launch.ts";
export { CHANNEL, Steps, words } from "./launcher.ts";
export { RLIMIT, threadsOfOthersMax } from "./limiter.ts";
export { hasOpenat2, hasPidfd } from "./probes.ts";
export type { Limits } from "./schema.ts";
export { ACTION, ARGUMENT, AUDIT_ARCH } from "./seccomp.ts";
export { numberOf, type SyscallName } from "./syscalls.ts";
