/**
 * Runs any Linux program under bubblewrap, without root. It sees the system's programs or an image, and its binds: folders of the
 * machine, or parts of a tree, which the caller's isolate serves by FUSE. docs/how-to/exec.md says what holds it.
 *
 * @module
 */
export { type Bind, BINDS_MAX } from "./bind.ts";
export { type Ending, type Sandbox, type SandboxOptions, startSandbox } from "./sandbox.ts";
export { openTerminal, type Terminal } from "./terminal.ts";
