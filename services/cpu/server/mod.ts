/**
 * The server of `/cpu`, which runs other nodes' commands in sandboxes. `main.ts` is the server; this door has only what the node
 * and the command share with it. docs/how-to/cpu.md describes its files.
 *
 * @module
 */
export { JsonLines } from "./json_lines.ts";
export {
  type Ending,
  type FilesAnswer,
  type JobAnswer,
  type JobBind,
  type JobReport,
  type JobRequest,
  NODE_SOCKET,
  type NodeRequest,
  type Refusal,
} from "./messages.ts";
