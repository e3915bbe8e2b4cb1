/**
 * The node's two parts in `lux9 cpu`. For a caller, `Offers` serves folders to the node that runs the job. On that node,
 * `JobDesk` admits the jobs of the server `cpu`, records them, and connects them to their files.
 *
 * @module
 */
export type { CpuHost } from "./cpu_host.ts";
export { JobDesk } from "./job_desk.ts";
export { offerControl, type OfferLine } from "./offer_control.ts";
export { Offers } from "./offers.ts";
