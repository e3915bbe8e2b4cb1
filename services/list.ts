/**
 * The services of a node, one line each. A service starts after those that it needs, and otherwise in the order of the
 * numbers, since JavaScript sorts a module's exports by name. An array of `await import(…)` would slow every start.
 */
export { users as "100" } from "./base/users/service.ts";
export { namespaceControl as "110" } from "./base/namespace/service.ts";
export { log as "120" } from "./base/log/service.ts";
export { status as "130" } from "./status/service.ts";
export { refused as "132" } from "./base/refused/service.ts";
export { outbound as "135" } from "./base/outbound/service.ts";
export { volumes as "140" } from "./volumes/service.ts";
export { sync as "150" } from "./sync/service.ts";
export { scheduler as "160" } from "./base/scheduler/service.ts";
export { containment as "165" } from "./containment/service.ts";
export { translators as "170" } from "./translators/service.ts";
export { packages as "180" } from "./packages/service.ts";
export { exported as "190" } from "./exported/service.ts";
export { agreed as "200" } from "./agreed/service.ts";
export { servers as "210" } from "./hosting/service.ts";
export { mounts as "220" } from "./mounts/service.ts";
export { policyFiles as "230" } from "./policies/service.ts";
export { quota as "240" } from "./quotas/service.ts";
export { borrows as "250" } from "./borrows/service.ts";
export { proc as "260" } from "./proc/service.ts";
export { search as "270" } from "./search/service.ts";
export { machine as "280" } from "./machine/service.ts";
export { configuration as "290" } from "./configuration/service.ts";
export { mesh as "300" } from "./mesh/service.ts";
export { remoteChanges as "310" } from "./remote_changes/service.ts";
export { cpu as "320" } from "./cpu/service.ts";
export { forward as "325" } from "./forward/service.ts";
export { links as "330" } from "./links/service.ts";
export { folders as "340" } from "./folders/service.ts";
export { handover as "341" } from "./handover/service.ts";
export { places as "342" } from "./places/service.ts";
export { space as "345" } from "./space/service.ts";
export { update as "350" } from "./update/service.ts";
export { vaults as "360" } from "./vaults/service.ts";
export { history as "362" } from "./history/service.ts";
export { publishers as "365" } from "./publishers/service.ts";
export { advice as "370" } from "./advice/service.ts";
export { overview as "380" } from "./overview/service.ts";
export { notify as "390" } from "./notify/service.ts";
// These stay last: clients must find the whole tree.
export { listeners as "980" } from "./base/listeners/service.ts";
export { http as "990" } from "./http/service.ts";
