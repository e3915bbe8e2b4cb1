import type { ConfigKeys } from "../node/config/mod.ts";
import { advice } from "./advice/service.ts";
import { agreed } from "./agreed/service.ts";
import { borrows } from "./borrows/service.ts";
import { configuration } from "./configuration/service.ts";
import { cpu } from "./cpu/service.ts";
import { exported } from "./exported/service.ts";
import { folders } from "./folders/service.ts";
import { machine } from "./machine/service.ts";
import { http } from "./http/service.ts";
import { links } from "./links/service.ts";
import { listeners } from "./listeners/service.ts";
import { log } from "./log/service.ts";
import { mesh } from "./mesh/service.ts";
import { mounts } from "./mounts/service.ts";
import { namespaceControl } from "./namespace/service.ts";
import { packages } from "./packages/service.ts";
import { policyFiles } from "./policies/service.ts";
import { proc } from "./proc/service.ts";
import { quota } from "./quotas/service.ts";
import { remoteChanges } from "./remote_changes/service.ts";
import { scheduler } from "./scheduler/service.ts";
import { search } from "./search/service.ts";
import { servers } from "./hosting/service.ts";
import { status } from "./status/service.ts";
import { sync } from "./sync/service.ts";
import { translators } from "./translators/service.ts";
import { update } from "./update/service.ts";
import { users } from "./users/service.ts";
import { vaults } from "./vaults/service.ts";
import { volumes } from "./volumes/service.ts";
import { declaredBy } from "../node/service/declared.ts";
import type { Declared } from "../node/service/declaration.ts";

/** The services of a node. Each starts after those that it needs, and otherwise in this order. */
export const SERVICES = [
  users,
  namespaceControl,
  log,
  status,
  volumes,
  sync,
  scheduler,
  translators,
  packages,
  exported,
  agreed,
  servers,
  mounts,
  policyFiles,
  quota,
  borrows,
  proc,
  search,
  machine,
  configuration,
  mesh,
  remoteChanges,
  cpu,
  links,
  folders,
  update,
  vaults,
  advice,
  // These stay last: clients must find the whole tree.
  listeners,
  http,
];

export const DECLARED: Declared = declaredBy(SERVICES);

/** The schema of `lux9.yaml`, for `parseConfig`. */
export const SERVICE_KEYS: ConfigKeys = DECLARED.keys;
