/**
 * Setting up a node from the web UI: the forms that it may send, and the node's answers. services/setup does the work.
 *
 * @module
 */
export { MachinePath, SetupForm } from "./forms.ts";
export { KEY_END_LENGTH, MachineFolders, type Setup, SetupJob } from "./setup.ts";
