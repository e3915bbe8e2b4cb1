/**
 * The drivers of `/dev`. Each folder with a `main.ts` is a server that runs in a process of its own. docs/reference/devices.md describes
 * their files.
 *
 * @module
 */
export { sensorFolders } from "./sensors/folders.ts";
