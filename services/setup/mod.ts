/**
 * Runs the jobs of services/jobs for the web UI's forms. The Worker for HTTP loads it at the first use.
 *
 * @module
 */
export { NodeSetup } from "./node_setup.ts";
