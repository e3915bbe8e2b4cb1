import { agreed } from "./agreed.ts";
import { configuredMounts } from "./configured_mounts.ts";
import { data } from "./data.ts";
import { exported } from "./exported.ts";
import { log } from "./log.ts";
import { mesh } from "./mesh.ts";
import { namespaceControl } from "./namespace_control.ts";
import { policyFiles } from "./policy_files.ts";
import { quota } from "./quota.ts";
import { remoteChanges } from "./remote_changes.ts";
import type { Service, ServiceContext } from "./service.ts";
import { snapshots } from "./snapshots.ts";
import { status } from "./status.ts";
import { sync } from "./sync.ts";
import { translators } from "./translators.ts";
import { volumes } from "./volumes.ts";

/** What a node serves, in the order in which it is mounted. A service that needs another one is handed it here. */
export function servicesOf(node: ServiceContext): readonly Service[] {
  const logged = log(node);
  const stored = volumes(node, logged);
  const translated = translators(node, stored, logged);
  const toOthers = exported(node, translated);
  const ordered = agreed(node, logged);
  return [
    namespaceControl(node),
    status(node, stored),
    logged,
    sync(node, stored),
    data(node, stored),
    stored,
    translated,
    toOthers,
    ordered,
    configuredMounts(node, stored),
    policyFiles(node, logged, toOthers),
    quota(node, stored),
    snapshots(stored),
    mesh(node, stored, logged, toOthers, ordered),
    remoteChanges(node, logged),
  ];
}
