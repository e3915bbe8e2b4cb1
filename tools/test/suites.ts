/** What the tiers know of test files. A `place` is the beginning of their paths: a file, or a folder with its slash. */

/** The short tier runs these at every commit; with `only`, the tests of a file whose names have that text. */
export const ALWAYS: readonly (
  | { readonly place: string; readonly only?: undefined; readonly cpuSec?: undefined }
  | { readonly place: string; readonly only: string; readonly cpuSec: number }
)[] = [
  { place: "tests/nemesis/" },
  { place: "tests/crash/crash_test.ts" },
  { place: "tests/crash/power_loss_test.ts" },
  // Homes, interfaces and nodes of the releases.
  { place: "tests/released/" },
  { place: "servers/volume/released_home_test.ts" },
  { place: "tests/scenarios/released_mesh_home_test.ts" },
  // Hostile peers.
  { place: "state/sync/hostile_test.ts" },
  { place: "state/copies/hostile_contents_test.ts" },
  { place: "node/copies/bad_peers_test.ts" },
  { place: "tests/scenarios/hostile_member_test.ts" },
  { place: "tests/mesh/faults_test.ts", only: "a partition in which", cpuSec: 25 },
  { place: "tests/interop/kernel_mount_test.ts" },
  { place: "tests/interop/mount_test.ts", only: "lux9 mount by FUSE", cpuSec: 15 },
  { place: "tests/install/install_test.ts" },
];

/** A file that takes more processor time is heavy: `./lux9 test` leaves it out, and the short tier rotates it. */
const LIGHT_CPU_SEC_MAX = 4;
/** A unit test that `CPU_SEC` does not list. */
const UNIT_CPU_SEC = 0.5;

/**
 * Seconds of processor time on a current core, about, as a run prints them. The longest place that fits holds, so a new file in
 * tests/ is heavy until it is listed with less.
 */
const CPU_SEC: Readonly<Record<string, number>> = {
  "9p/client/tree_test.ts": 3,
  "9p/server/locks_test.ts": 3,
  "cli/arguments_test.ts": 2,
  "cli/cli_test.ts": 13,
  "cli/run_test.ts": 23,
  "mesh/member/simulation_test.ts": 2,
  "mesh/net/detours_test.ts": 3,
  "mesh/relay/relay_worker_test.ts": 7,
  "node/copies/bad_peers_test.ts": 5,
  "node/copies/equal_copies_test.ts": 12,
  "node/copies/exchange_schedule_test.ts": 2,
  "node/copies/first_copy/first_copy_test.ts": 12,
  "node/copies/holding/standing_test.ts": 7,
  "node/copies/rights_test.ts": 6,
  "node/copies/stalls_test.ts": 2,
  "node/copies/state_confirmation_test.ts": 5,
  "node/exports/exported_tree_test.ts": 2,
  "node/tree_test.ts": 3,
  "node/volumes/received_changes_test.ts": 3,
  "node/volumes/volumes_test.ts": 2,
  "servers/host/descriptors_test.ts": 6,
  "servers/host/listing_test.ts": 2,
  "servers/host/race_test.ts": 2,
  "servers/remote/remote_test.ts": 3,
  "servers/volume/differences_test.ts": 2,
  "servers/volume/durable_test.ts": 2,
  "servers/volume/listing_test.ts": 3,
  "servers/volume/on_demand_test.ts": 12,
  "servers/volume/open_files_test.ts": 20,
  "servers/volume/posix_test.ts": 4,
  "servers/volume/receive_test.ts": 12,
  "servers/volume/released_home_test.ts": 4,
  "servers/volume/restore_random_test.ts": 12,
  "servers/volume/restore_test.ts": 12,
  "servers/volume/volume_test.ts": 12,
  "servers/volume/written_test.ts": 6,
  "state/apply/applied_again_test.ts": 4,
  "state/apply/incarnation_test.ts": 5,
  "state/automerge/automerge_document_test.ts": 2,
  "state/chunks/collect_test.ts": 3,
  "state/chunks/hostile_test.ts": 3,
  "state/chunks/store_test.ts": 6,
  "state/clone/absent_test.ts": 4,
  "state/clone/clone_test.ts": 12,
  "state/collect/purge_test.ts": 2,
  "state/copies/conflicts_test.ts": 12,
  "state/copies/exchange_test.ts": 12,
  "state/copies/hostile_contents_test.ts": 12,
  "state/copies/known_at_rest_test.ts": 4,
  "state/copies/liar_test.ts": 2,
  "state/copies/rejoin_test.ts": 12,
  "state/documents/busy_document_test.ts": 2,
  "state/documents/compaction_test.ts": 12,
  "state/documents/copy_progress_test.ts": 12,
  "state/documents/reconcile_test.ts": 2,
  "state/guard/database_guard_test.ts": 12,
  "state/log/recovery_test.ts": 12,
  "state/simulated/copies_apart_test.ts": 40,
  "state/simulated/copies_random_test.ts": 5,
  "state/simulated/databases_random_test.ts": 4,
  "state/simulated/wrong_clocks_test.ts": 2,
  "state/sync/hostile_test.ts": 2,
  "state/sync/simulation_test.ts": 2,
  "state/tree/deep_test.ts": 12,
  "state/tree/oracle_test.ts": 4,
  "state/tree/pairs_test.ts": 2,
  "state/tree/placement_test.ts": 2,
  "state/tree/record_size_test.ts": 2,
  "state/tree/reroot_test.ts": 12,
  "state/verify/verify_test.ts": 3,
  "state/volume/cut_database_test.ts": 2,
  "state/volume/resting_test.ts": 12,
  "state/volume/volume_store_test.ts": 19,
  "state/worker/keeper_test.ts": 12,
  "state/worker/migration_test.ts": 2,
  "tests/": 15,
  "tests/agreed/linearizability_test.ts": 20,
  "tests/agreed/mesh_test.ts": 20,
  "tests/conformance/exported_test.ts": 20,
  "tests/conformance/local_folders_test.ts": 20,
  "tests/conformance/mem_test.ts": 4,
  "tests/conformance/phrases_test.ts": 1,
  "tests/conformance/rules_test.ts": 1,
  "tests/conformance/tree_test.ts": 20,
  "tests/conformance/volume_test.ts": 20,
  "tests/crash/": 30,
  "tests/damage/": 30,
  "tests/damage/reserve_test.ts": 9,
  "tests/docs/agreed_test.ts": 20,
  "tests/docs/copies_test.ts": 20,
  "tests/docs/http_test.ts": 20,
  "tests/docs/policies_test.ts": 20,
  "tests/docs/readme_test.ts": 4,
  "tests/docs/translators_test.ts": 20,
  "tests/docs/volumes_test.ts": 20,
  "tests/http/access_test.ts": 20,
  "tests/http/bad_input_test.ts": 20,
  "tests/http/files_test.ts": 4,
  "tests/http/tls_test.ts": 20,
  "tests/install/": 20,
  "tests/install/install_test.ts": 80,
  "tests/interop/": 40,
  "tests/interop/computed_test.ts": 180,
  "tests/interop/diod_tools_test.ts": 5,
  "tests/interop/fuse/": 20,
  "tests/interop/fuse/dead_mount_test.ts": 5,
  "tests/interop/fuse/in_place_test.ts": 34,
  "tests/interop/fuse/in_process_test.ts": 12,
  "tests/interop/fuse/programs_test.ts": 110,
  "tests/interop/fuse/recovery_test.ts": 16,
  "tests/interop/fuse/requests_test.ts": 5,
  "tests/interop/fuse/servers_test.ts": 5,
  "tests/interop/fuse/user_test.ts": 8,
  "tests/interop/goclient_test.ts": 35,
  "tests/interop/guest_test.ts": 250,
  "tests/interop/kernel_mount_test.ts": 25,
  "tests/interop/mount_test.ts": 200,
  "tests/mesh/": 40,
  "tests/mesh/agreed_test.ts": 27,
  "tests/mesh/faults_test.ts": 80,
  "tests/mesh/lost_test.ts": 30,
  "tests/nemesis/": 1,
  "tests/nemesis/nemesis_test.ts": 120,
  "tests/page/browser_test.ts": 60,
  "tests/page/logic_test.ts": 1,
  "tests/page/routes_test.ts": 20,
  "tests/policies/random_test.ts": 20,
  "tests/released/": 4,
  "tests/released/mixed_mesh_test.ts": 30,
  "tests/released/surface_test.ts": 2,
  "tests/scenarios/archive_test.ts": 20,
  "tests/scenarios/copies_by_hand_test.ts": 20,
  "tests/scenarios/crowd_test.ts": 20,
  "tests/scenarios/data_test.ts": 20,
  "tests/scenarios/demo_test.ts": 2,
  "tests/scenarios/hostile_member_test.ts": 20,
  "tests/scenarios/local_folders_test.ts": 20,
  "tests/scenarios/mesh_test.ts": 20,
  "tests/scenarios/released_mesh_home_test.ts": 4,
  "tests/scenarios/restore_test.ts": 20,
  "tests/scenarios/space_test.ts": 8,
  "tests/scenarios/sync_test.ts": 20,
  "tests/scenarios/translator_commands_test.ts": 20,
  "tests/scenarios/translator_templates_test.ts": 20,
  "tests/scenarios/volume_test.ts": 20,
  "tests/translators/cases_test.ts": 20,
  "tests/translators/determinism_test.ts": 20,
  "tests/translators/glob_test.ts": 20,
  "tests/translators/hostile_test.ts": 20,
  "tests/translators/soak_test.ts": 30,
  "tests/translators/streams_test.ts": 20,
  "tests/wasi/go_test.ts": 20,
  "tests/webdav/clients_test.ts": 40,
  "translators/compute/outputs_test.ts": 12,
  "translators/engine/files_test.ts": 4,
  "translators/engine/hostile_test.ts": 12,
  "translators/engine/launcher_test.ts": 2,
  "translators/engine/native_check_test.ts": 13,
  "translators/engine/wasm_engine_test.ts": 18,
  "translators/gallery/gallery_test.ts": 2,
  "translators/gallery/native_test.ts": 12,
  "translators/sdk/build_test.ts": 18,
  "translators/wasi/hostile_test.ts": 3,
};

/** The source that the suites of a folder are about. Every suite also watches the folder that it is in. */
const WATCHED: Readonly<Record<string, readonly string[]>> = {
  "cli/": ["9p/client/"],
  "node/copies/": ["state/copies/", "state/sync/", "state/clone/"],
  "servers/volume/": ["state/"],
  "state/": ["state/"],
  "tests/agreed/": ["mesh/", "node/agreed/", "cli/agreed/"],
  "tests/conformance/": ["9p/", "servers/", "namespace/"],
  "tests/damage/": ["state/"],
  "tests/docs/": ["docs/", "README.md", "cli/"],
  "tests/fuzz/": ["9p/", "servers/"],
  "tests/http/": ["faces/", "node/http/", "node/certificates/"],
  "tests/install/": [
    "lux9",
    "package.json",
    "deno.lock",
    "cli/install/",
    "cli/completion/",
    "tools/package/",
  ],
  "tests/interop/": ["9p/", "servers/", "cli/mount/"],
  "tests/interop/fuse/": ["faces/fuse/", "cli/in_place/"],
  "tests/mcp/": ["faces/mcp/", "faces/files/", "cli/mcp/"],
  "tests/mesh/": ["mesh/", "node/mesh/", "node/membership/", "node/copies/", "node/agreed/"],
  "tests/page/": ["faces/page/", "faces/api/"],
  "tests/policies/": ["policies/", "namespace/", "node/audit/"],
  "tests/scenarios/": ["cli/", "node/"],
  "tests/simulated_mesh/": ["mesh/member/", "node/copies/", "state/"],
  "tests/translators/": ["translators/", "servers/computed/", "node/computing/"],
  "tests/wasi/": ["translators/wasi/", "translators/engine/"],
  "tests/webdav/": ["faces/webdav/", "faces/files/", "faces/http/"],
  "translators/": ["translators/"],
};

/** Tests here call no program that `.ci/run` installs, so they run while it installs. */
const SELF_CONTAINED = ["9p/", "mesh/", "namespace/", "node/", "policies/", "signing/", "state/"];

export function cpuSecOf(file: string): number {
  const places = Object.keys(CPU_SEC).filter((place) => file.startsWith(place));
  const longest = places.sort((a, b) => a.length - b.length).at(-1);
  return longest === undefined ? UNIT_CPU_SEC : CPU_SEC[longest];
}

export function isHeavy(file: string): boolean {
  return cpuSecOf(file) > LIGHT_CPU_SEC_MAX;
}

/** The places in which a change makes the short tier prefer this file. */
export function watchedBy(file: string): string[] {
  const named = Object.entries(WATCHED).flatMap(([place, watched]) => file.startsWith(place) ? watched : []);
  return [file.slice(0, file.lastIndexOf("/") + 1), ...named];
}

export function needsPrograms(file: string): boolean {
  return !SELF_CONTAINED.some((place) => file.startsWith(place));
}

/** Every place that this file names, for the test that none of them is gone. */
export const PLACES: readonly string[] = [
  ...ALWAYS.map(({ place }) => place),
  ...Object.keys(CPU_SEC),
  ...Object.entries(WATCHED).flat(2),
  ...SELF_CONTAINED,
];
