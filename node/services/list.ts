import type { ConfigKeys } from "../config/mod.ts";
import { advice } from "./observe/advice.ts";
import { agreed } from "./agreed.ts";
import { borrows } from "./access/borrows.ts";
import { configuration } from "./configuration.ts";
import { cpu } from "./os/cpu.ts";
import { exported } from "./exported.ts";
import { folders } from "./os/folders.ts";
import { machine } from "./fleet/machine.ts";
import { http } from "./http.ts";
import { links } from "./os/links.ts";
import { listeners } from "./listeners.ts";
import { log } from "./log.ts";
import { mesh } from "./mesh.ts";
import { mounts } from "./mounts.ts";
import { namespaceControl } from "./namespace_control.ts";
import { packages } from "./packages.ts";
import { policyFiles } from "./access/policy_files.ts";
import { proc } from "./proc.ts";
import { quota } from "./access/quota.ts";
import { remoteChanges } from "./remote_changes.ts";
import { keysOf } from "./running_services.ts";
import { scheduler } from "./access/scheduler.ts";
import { search } from "./daily/search.ts";
import { servers } from "./servers.ts";
import { status } from "./status.ts";
import { sync } from "./sync.ts";
import { translators } from "./translators.ts";
import { update } from "./fleet/update.ts";
import { users } from "./access/users.ts";
import { vaults } from "./fleet/vaults.ts";
import { volumes } from "./volumes.ts";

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

/** The schema of `lux9.yaml`, for `parseConfig`. */
export const SERVICE_KEYS: ConfigKeys = keysOf(SERVICES);
