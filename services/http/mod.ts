/**
 * Runs the faces on HTTP in a Worker, which is a 9P client of the node.
 *
 * @module
 */
export { type RunningHttp, startHttp } from "./start_http.ts";
