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

/** `--bundled` runs these against the bundled program, and so does `--all`. */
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

/** With `only`, the tests of a file whose names have that text. */
export type Suite =
  | { readonly place: string; readonly only?: undefined; readonly cpuSec?: undefined }
  | { readonly place: string; readonly only: string; readonly cpuSec: number };

/** The short tier runs these at every commit, and fails if it cannot. */
export const ALWAYS: readonly Suite[] = [
  { place: "tests/nemesis/" },
  { place: "tests/crash/crash_test.ts" },
  { place: "tests/crash/power_loss_test.ts" },
  // Homes, interfaces and nodes of the releases.
  { place: "tests/released/" },
  { place: "servers/volume/released_home_test.ts" },
  { place: "tests/scenarios/mesh/released_mesh_home_test.ts" },
  // Hostile peers.
  { place: "state/sync/hostile_test.ts" },
  { place: "state/copies/hostile_contents_test.ts" },
  { place: "mesh/replication/anti_entropy/bad_peers_test.ts" },
  { place: "tests/scenarios/mesh/hostile_member_test.ts" },
  { place: "tests/mesh/faults_test.ts", only: "a partition in which", cpuSec: 25 },
  { place: "tests/interop/kernel_mount_test.ts" },
  { place: "tests/interop/mount_test.ts", only: "lux9 mount by FUSE", cpuSec: 15 },
  { place: "tests/isolation/isolation_test.ts" },
];

/** The short tier plans these at every commit too. A slow machine names those that it has no time for as skipped. */
export const TIME_PERMITTING: readonly Suite[] = [
  { place: "tests/install/install_test.ts" },
  { place: "tests/conditions/conditions_test.ts", only: "the cheap conditions", cpuSec: 105 },
  { place: "tests/docs/grid_test.ts" },
  ...FEATURES.map((place) => ({ place })),
];

/** A file that takes more processor time is heavy: `./lux9 test` leaves it out, and the short tier rotates it. */
const LIGHT_CPU_SEC_MAX = 4;
/** Light whatever it takes, so that `./lux9 test` has the rules of 9P. */
const ALSO_LIGHT = "tests/conformance/mem_test.ts";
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
    "services/listeners/",
    "state/guard/",
    "translators/engine/",
  ],
  "tests/configuration/": ["node/", "namespace/"],
  "tests/agreed/": ["mesh/"],
  "tests/borrows/": ["namespace/", "cli/held_command/", "faces/fuse/"],
  "tests/conformance/": ["9p/", "lib/", "os/libc/", "servers/", "namespace/", "services/hosting/"],
  "tests/damage/": ["state/"],
  "tests/io_errors/": ["os/", "services/folders/", "services/vaults/"],
  "tests/devices/": ["servers/dev/", "services/hosting/", "cli/devices"],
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
    "cli/bundler/",
    "cli/downloads/",
    "lib/registries/",
    "cli/installation/",
    "cli/completion/",
    "sdk/launch/",
    "tools/package/",
  ],
  "tests/interop/": ["9p/", "os/libc/", "servers/", "cli/mount/"],
  "tests/interop/fuse/": ["faces/fuse/", "os/libc/", "cli/sharing/placements/"],
  "tests/net/": ["mesh/network/resumable/", "services/forward/"],
  "tests/mcp/": ["faces/files/"],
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
  "tests/webdav/": ["faces/files/", "faces/http/"],
  "translators/": ["translators/"],
};

/** Tests here call no program that `.ci/run` installs, so they run while it installs. */
const SELF_CONTAINED = ["9p/", "lib/", "mesh/", "namespace/", "node/", "policies/", "state/"];

export function isHeavy(file: string): boolean {
  return file.startsWith(ALSO_HEAVY) || cpuSecOf(file) > LIGHT_CPU_SEC_MAX && file !== ALSO_LIGHT;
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
  ...[...ALWAYS, ...TIME_PERMITTING].map(({ place }) => place),
  ALSO_LIGHT,
  ALSO_HEAVY,
  ...Object.entries(WATCHED).flat(2),
  ...SELF_CONTAINED,
  ...SEEDED,
  ...BUNDLED,
];
