/** The groups of test files for the tiers. A `place` is the beginning of their paths: a file, or a folder with its slash. */
import { cpuSecOf } from "./times.ts";

/** An end-to-end test of each feature. Most run the feature's page of the manual, which takes one node for all of its examples. */
const FEATURES: readonly string[] = [
  "tests/docs/guide_test.ts",
  "tests/docs/how_to/ask_test.ts",
  "tests/docs/how_to/cpu_test.ts",
  "tests/docs/how_to/dotfiles_test.ts",
  "tests/docs/how_to/encryption_test.ts",
  "tests/docs/how_to/exec_test.ts",
  "tests/docs/how_to/mcp_test.ts",
  "tests/docs/how_to/net_test.ts",
  "tests/docs/how_to/releases_test.ts",
  "tests/docs/how_to/search_test.ts",
  "tests/docs/how_to/servers_test.ts",
  "tests/docs/how_to/thin_folders_test.ts",
  "tests/docs/how_to/typescript_test.ts",
  "tests/docs/reference/advice_test.ts",
  "tests/docs/reference/agreed_test.ts",
  "tests/docs/reference/attestation_test.ts",
  "tests/docs/reference/borrow_test.ts",
  "tests/docs/reference/copies_test.ts",
  "tests/docs/reference/devices_test.ts",
  "tests/docs/reference/documents_test.ts",
  "tests/docs/reference/hosting_test.ts",
  "tests/docs/reference/http_test.ts",
  "tests/docs/reference/kv_and_queue_test.ts",
  "tests/docs/reference/policies_test.ts",
  "tests/docs/reference/supervisor_test.ts",
  "tests/docs/reference/trees_test.ts",
  "tests/docs/reference/views_test.ts",
  "tests/docs/reference/volumes_test.ts",
  "tests/configuration/commands_test.ts",
  "tests/exec/enter_test.ts",
  "tests/http/share_test.ts",
  "tests/machine/remote_admin_test.ts",
  "tests/page/node_views_test.ts",
  "tests/translators/each_test.ts",
  "tests/scenarios/translators/translator_commands_test.ts",
  "tests/stages/one_node_test.ts",
  "tests/terminal/",
  "tests/vaults/bucket_test.ts",
  "tests/vaults/cache_test.ts",
  "tests/ways_in/ways_in_test.ts",
  "tests/update/one_node_test.ts",
  "tests/webdav/webdav_test.ts",
];

/** `--bundled` runs these against the bundled program, and `--all` runs them only so. */
export const BUNDLED: readonly string[] = [
  ...FEATURES,
  "tests/docs/reference/mesh_test.ts",
  "tests/docs/how_to/moving_vaults_test.ts",
  "tests/folders/folder_test.ts",
  "tests/http/tls_test.ts",
  "tests/interop/fuse/in_process_test.ts",
  "tests/mesh/nat/pairs_test.ts",
  "tests/mesh/links/stock_peer_test.ts",
  "tests/mesh/links/upnp_test.ts",
];

/** These take their seed from the commit. The other random tests have fixed seeds. */
export const SEEDED: readonly string[] = [
  "tests/crash/crash_test.ts",
  "tests/crash/power_loss_test.ts",
  "tests/nemesis/nemesis_test.ts",
  "tests/swaps/soak_test.ts",
];

/** `./lux9 test` always has these: a real round trip through each part of the design. */
export const ROUND_TRIPS: readonly string[] = [
  // The rules of 9P, a node with its commands, and a policy.
  "tests/conformance/mem_test.ts",
  "tests/scenarios/copying_test.ts",
  "tests/policies/ordinary_work_test.ts",
  // A translator, read through a FUSE mount.
  "tests/translators/trees_mount_test.ts",
  // A volume, its Automerge state between two replicas, and a document.
  "servers/volume/durable_test.ts",
  "state/sync/session_test.ts",
  "servers/documents/store/stored_document_test.ts",
  // libp2p with gossip, a replica over a connection, and GHOSTDAG with its finality.
  "mesh/network/libp2p/p2p_test.ts",
  "mesh/replication/anti_entropy/stalls_test.ts",
  "tests/agreed/simulation_test.ts",
  // A synced folder, a thin one, and a backup that is restored with the paper key.
  "tests/folders/round_trip_test.ts",
  "tests/thin/lost_disk_test.ts",
  "services/vaults/round_trip_test.ts",
  // A server in its own process, and HTTP.
  "sdk/process/main_test.ts",
  "tests/http/proxy_test.ts",
];

/** The short tier runs these at every commit, and fails if it cannot. */
const ALWAYS: readonly string[] = [
  ...ROUND_TRIPS,
  // The examples of the README.
  "tests/docs/readme_test.ts",
  "tests/docs/guide_one_machine_test.ts",
  "tests/scenarios/mesh/demo_command_test.ts",
  // Users' data, except for LONG_DATA_SUITES.
  "tests/vaults/",
  "tests/folders/",
  "tests/thin/",
  "tests/documents/",
  "servers/documents/",
  "tests/crash/",
  "servers/host/operations/data_test.ts",
  // The rules of 9P where users' files are.
  "tests/conformance/host_test.ts",
  "tests/conformance/volume_test.ts",
  // Access: a policy stays until it is replaced, a guest gets only its volume, and a removed member gets nothing.
  "tests/policies/stays_in_force_test.ts",
  "tests/mesh/membership/access_test.ts",
  "mesh/replication/shares/mesh_volume_test.ts",
  "mesh/runtime/running_mesh_test.ts",
  // Homes, interfaces and nodes of the releases.
  "tests/released/",
  "servers/volume/released_home_test.ts",
  "tests/scenarios/mesh/released_mesh_home_test.ts",
  // Hostile peers and visitors.
  "state/sync/hostile_test.ts",
  "state/copies/hostile_contents_test.ts",
  "mesh/replication/anti_entropy/bad_peers_test.ts",
  "tests/scenarios/mesh/hostile_member_test.ts",
  "tests/isolation/isolation_test.ts",
  "tests/http/share_test.ts",
  // Confinement must not break DNS.
  "tests/names/confined_test.ts",
];

/** These take too long to always run, so they rotate, or are in TIME_PERMITTING. A new suite in their folders always runs. */
const LONG_DATA_SUITES: readonly string[] = [
  "tests/documents/model_test.ts",
  "tests/documents/three_nodes_test.ts",
  "tests/folders/first_copy_test.ts",
  "tests/folders/kernel_disks_test.ts",
  "tests/folders/large_files_test.ts",
  "tests/folders/small_disks_test.ts",
  "tests/folders/three_nodes_test.ts",
  "tests/folders/undone_edit_test.ts",
  "tests/released/mixed_commands_test.ts",
  "tests/released/too_old_test.ts",
  "tests/thin/disks_test.ts",
  "tests/thin/folder_test.ts",
  "tests/thin/guards_test.ts",
  "tests/thin/model_test.ts",
  "tests/thin/power_loss_test.ts",
  "tests/vaults/archive_random_test.ts",
  "tests/vaults/archive_years_test.ts",
  "tests/vaults/backup_folders/busy_test.ts",
  "tests/vaults/backup_folders/coverage_test.ts",
  "tests/vaults/backup_folders/interrupted_first_test.ts",
  "tests/vaults/backup_folders/second_machine_test.ts",
  "tests/vaults/backup_folders/sharing_test.ts",
  "tests/vaults/backup_folders/take_over_test.ts",
  "tests/vaults/backup_folders/two_disks_test.ts",
  "tests/vaults/bounded_folder_test.ts",
  "tests/vaults/bounds_random_test.ts",
  "tests/vaults/bucket_test.ts",
  "tests/vaults/cache_test.ts",
  "tests/vaults/claims_test.ts",
  "tests/vaults/damage_test.ts",
  "tests/vaults/evicted_files_test.ts",
  "tests/vaults/fetches_test.ts",
  "tests/vaults/folder_source_test.ts",
  "tests/vaults/guests_test.ts",
  "tests/vaults/identity_test.ts",
  "tests/vaults/judge_test.ts",
  "tests/vaults/points_test.ts",
  "tests/vaults/providers_test.ts",
  "tests/vaults/released_bucket_test.ts",
  "tests/vaults/rights_test.ts",
  "tests/vaults/small_home_test.ts",
];

/** With `only`, the tests of a file whose names have that text. */
export interface Suite {
  readonly file: string;
  readonly only?: string;
}

/** The short tier plans these at every commit too. A slow machine names those that it has no time for as skipped. */
export const TIME_PERMITTING: readonly Suite[] = [
  { file: "tests/nemesis/nemesis_test.ts" },
  { file: "tests/folders/undone_edit_test.ts" },
  { file: "tests/released/mixed_commands_test.ts" },
  { file: "tests/released/too_old_test.ts" },
  { file: "tests/thin/power_loss_test.ts" },
  { file: "tests/vaults/backup_folders/two_disks_test.ts" },
  { file: "tests/vaults/judge_test.ts" },
  { file: "tests/thin/folder_test.ts" },
  { file: "tests/vaults/bounds_random_test.ts" },
  { file: "tests/vaults/providers_test.ts" },
  { file: "tests/mesh/faults_test.ts", only: "a partition in which" },
  { file: "tests/interop/kernel_mount_test.ts" },
  { file: "tests/interop/mount_test.ts", only: "lux9 mount by FUSE" },
  { file: "state/testing/random/databases_random_test.ts" },
  { file: "state/clone/absent_test.ts" },
  { file: "services/history/versions_test.ts" },
  { file: "translators/engine/files_test.ts" },
];

/** These boot a virtual machine in some or all of their tests. */
export const GUESTS: readonly string[] = [
  "tests/conditions/guest_test.ts",
  "tests/devices/lm75_test.ts",
  "tests/exec/process_limit_test.ts",
  "tests/folders/kernel_disks_test.ts",
  "tests/install/systemd_test.ts",
  "tests/interop/computed_test.ts",
  "tests/interop/guest_test.ts",
  "tests/interop/kernel_mount_test.ts",
  "tests/interop/mount_test.ts",
  "tests/isolation/cgroups_test.ts",
  "tests/machine/failed_boot_test.ts",
  "tests/machine/machine_test.ts",
  "tests/machine/uboot_test.ts",
  "tests/machine/uefi_test.ts",
  "tests/ways_in/v9fs_test.ts",
];

/** The short tier always runs light files, plans medium ones at every commit, and rotates heavy ones. */
const LIGHT_CPU_SEC_MAX = 4;
const MEDIUM_CPU_SEC_MAX = 9;
/** Heavy whatever they take, since the tests in services/hosting already start servers at every commit. */
const ALSO_HEAVY = "tests/hosting/";

/** A suite watches its own folder, and tests/NAME the folders of that name in the source. These watch more. */
const WATCHED: Readonly<Record<string, readonly string[]>> = {
  "cli/": ["9p/client/"],
  "mesh/replication/anti_entropy/": ["state/copies/", "state/sync/", "state/clone/"],
  "servers/volume/": ["state/"],
  "state/": ["state/"],
  "tests/conditions/": [
    "lib/time/",
    "node/mounts/",
    "services/base/listeners/",
    "state/guard/",
    "translators/engine/",
  ],
  "tests/configuration/": ["node/", "namespace/"],
  "tests/agreed/": ["mesh/", "services/handover/"],
  "tests/borrows/": ["namespace/", "cli/base/held_command/", "faces/fuse/"],
  "tests/conformance/": ["9p/", "lib/", "os/libc/", "servers/", "namespace/", "services/hosting/"],
  "tests/damage/": ["state/"],
  "tests/io_errors/": ["os/", "services/folders/", "services/vaults/"],
  "tests/devices/": ["servers/dev/", "services/hosting/", "cli/hosting/devices"],
  "tests/docs/": ["README.md", "CONTRIBUTING.md", "cli/", "services/jobs/"],
  "tests/swaps/": ["services/hosting/", "sdk/", "servers/remote/", "lib/supervisor/"],
  "tests/update/": ["node/releases/", "cli/node/"],
  "tests/stages/": ["lib/stages/", "services/folders/", "services/vaults/"],
  "tests/vaults/": ["state/volume/cache/", "state/collect/"],
  "tests/ways_in/": ["faces/fuse/", "servers/", "sdk/"],
  "tests/fuzz/": ["9p/", "servers/"],
  "tests/hosting/": ["sdk/launch/", "sdk/process/"],
  "tests/http/": ["services/setup/", "services/jobs/", "faces/", "services/http/certificates/"],
  "tests/install/": [
    "lux9",
    "package.json",
    "deno.lock",
    "cli/machine/bundler/",
    "cli/downloads/",
    "lib/registries/",
    "cli/installation/",
    "cli/help/completion/",
    "sdk/launch/",
    "tools/package/",
  ],
  "tests/interop/": ["9p/", "os/libc/", "servers/", "cli/mount/"],
  "tests/interop/fuse/": ["faces/fuse/", "os/libc/", "cli/sharing/placements/"],
  "tests/names/": ["lib/supervisor/confine/", "faces/sandbox/", "servers/net/", "services/base/outbound/"],
  "tests/net/": ["mesh/network/resumable/", "services/forward/"],
  "tests/mcp/": ["faces/client/files/"],
  "tests/page/": [
    "services/setup/",
    "faces/api/",
    "translators/wasi/",
    "translators/pipeline/",
    "state/text/",
  ],
  "tests/policies/": ["namespace/", "node/audit/"],
  "tests/remote_cache/": ["9p/", "mesh/remote_trees/mounts/", "servers/remote/"],
  "tests/scenarios/": ["cli/", "services/jobs/", "node/"],
  "tests/simulated_mesh/": ["mesh/membership/", "mesh/replication/anti_entropy/", "state/"],
  "tests/scripts/": ["translators/gallery/js/", "translators/sdk/"],
  "tests/folders/": ["state/ingest/"],
  "tests/thin/": ["state/thin/", "state/external/", "state/volume/thin/", "services/folders/"],
  "tests/gallery/": ["translators/gallery/"],
  "tests/translators/": ["servers/computed/"],
  "tests/wasi/": ["translators/wasi/", "translators/engine/"],
  "tests/webdav/": ["faces/client/files/", "faces/http/"],
  "translators/": ["translators/"],
};

/** Tests here call no program that `.ci/run` installs, so they run while it installs. */
const SELF_CONTAINED = ["9p/", "lib/", "mesh/", "namespace/", "node/", "policies/", "state/"];

export function isHeavy(file: string): boolean {
  return file.startsWith(ALSO_HEAVY) || cpuSecOf(file) > MEDIUM_CPU_SEC_MAX;
}

export function isLight(file: string): boolean {
  return !isHeavy(file) && cpuSecOf(file) <= LIGHT_CPU_SEC_MAX;
}

export function alwaysRuns(file: string): boolean {
  return isLight(file) || ALWAYS.some((place) => file.startsWith(place)) && !LONG_DATA_SUITES.includes(file);
}

/** The short tier runs these with the bundled program. Users install that form, and its nodes and commands start a third faster. */
export function runsBundled(file: string): boolean {
  return isHeavy(file) && /^tests\/(vaults|folders|thin|documents|released)\//.test(file);
}

export function isFeature(file: string): boolean {
  return FEATURES.some((place) => file.startsWith(place));
}

/** The places in which a change makes the short tier prefer this file. */
export function watchedBy(file: string): string[] {
  const named = Object.entries(WATCHED).flatMap(([place, watched]) => file.startsWith(place) ? watched : []);
  const feature = /^tests\/(\w+\/)/.exec(file)?.[1];
  const own = feature ? ["", "services/", "cli/", "faces/"].map((top) => top + feature) : [];
  return [file.slice(0, file.lastIndexOf("/") + 1), ...own, ...named];
}

export function needsPrograms(file: string): boolean {
  return !SELF_CONTAINED.some((place) => file.startsWith(place));
}

/** Every place that this file names, for the test that none of them is gone. */
export const PLACES: readonly string[] = [
  ...ALWAYS,
  ...LONG_DATA_SUITES,
  ...TIME_PERMITTING.map(({ file }) => file),
  ...GUESTS,
  ALSO_HEAVY,
  ...Object.entries(WATCHED).flat(2),
  ...SELF_CONTAINED,
  ...SEEDED,
  ...BUNDLED,
];
