/** Which folder may import which. `./lux9 task static imports` checks this, and refuses cycles between sibling folders. */

/** A top folder imports only those before it. */
export const ORDER: readonly string[] =
  "os lib 9p sdk policies namespace state translators servers mesh faces node machine services cli".split(
    " ",
  );

/** In these folders no file is part of a cycle, not even by a type, so that they can be read from the bottom up. */
export const WITHOUT_FILE_CYCLES: readonly string[] = ["9p/server"];

/** Not shipped, and free to import anything. */
export const UNCHECKED = /^(tests|tools)\/|_test\.ts$|\/(testing|testdata)\//;

/**
 * Folders that must stay pure or light: the folders, the others that each may import besides os/ and lib/, and the reason.
 * `*` stands for one name. The first row that fits holds.
 */
export const LIMITS: readonly (readonly [string, string, string])[] = [
  [
    "policies state/entries mesh/consensus/dag mesh/membership mesh/network/overlay",
    "",
    "a simulation runs these pure rules",
  ],
  [
    "state/tree state/text state/record state/sync",
    "state/entries state/tree state/record",
    "the CRDT is pure",
  ],
  [
    "mesh/consensus/finality mesh/consensus/ledger mesh/consensus/protocol",
    "mesh/consensus/dag mesh/consensus/finality mesh/consensus/ledger mesh/membership",
    "agreement is pure",
  ],
  ["services/update/roll", "node/releases/manifest", "a simulation runs a roll as a node does"],
  [
    "state/volume",
    "9p state/disk state/log state/chunks state/operation state/store state/record state/guard state/ingest state/external",
    "Automerge in the main isolate would cost an idle node memory",
  ],
  ["mesh/home mesh/remote_trees/exports", "9p policies", "idle nodes and commands load it without the mesh"],
  ["mesh/remote_trees/events", "9p namespace", "idle nodes load it without the mesh"],
  [
    "servers/dev servers/documents servers/kv servers/net servers/queue",
    "sdk",
    "it is written on the public interface",
  ],
  ["servers/volume", "9p state/operation state/store state/ingest", "the store is handed to it"],
  ["servers/*", "9p", "a file server knows no other server, and no namespace"],
  ["translators/wasi", "9p", "it also runs in a browser, so it names no engine"],
  ["faces/page/app", "", "a browser gets no other folder"],
  [
    "faces/page",
    "faces/http state/text state/tree translators",
    "anybody gets its files, so it has no way to the tree",
  ],
  [
    "node/releases/versions",
    "node/releases/manifest sdk/control state/disk",
    "a keeper outlives many versions",
  ],
  ["machine/measure", "machine mesh/attestation/tpm node/releases", "only a machine with a TPM loads it"],
  ["machine", "node/releases/versions", "the first process must never fail, so it loads little"],
  ["services/vaults/bucket", "services/vaults/store", "a vault works without any code that could open it"],
  [
    "services/vaults/store",
    "9p mesh/network mesh/runtime",
    "a vault works without any code that could open it",
  ],
  ["docs/examples", "9p sdk servers namespace", "an example uses the public interface"],
];

/** Imported past their folder's mod.ts, since all of the folder would slow the start of a command, a Worker or an idle node, or since that mod.ts is public, as that of 9p/ is. */
export const SIDE_DOORS: readonly string[] = `
  lib/saves/removals.ts policies/text/withdrawn.ts
  9p/client_only.ts 9p/name_bytes.ts 9p/qid.ts servers/computed/xattrs.ts servers/host/mounts/mount_table.ts
  lib/supervisor/confine/for_sandbox.ts lib/supervisor/confine/schema.ts lib/supervisor/swap_step.ts os/libc/libc.ts os/libc/cached_inode.ts os/libc/file_use.ts
  os/libc/disk_space.ts faces/mcp/http.ts faces/mcp/stdio.ts
  9p/client/copy/keep.ts 9p/client/copy/side.ts services/vaults/archive/entry.ts services/vaults/archive/parts.ts services/vaults/buckets.ts
  services/vaults/archive/restore_shortage.ts services/vaults/other_keys.ts state/volume/copies/cloning_folder.ts state/store/noted_purges.ts
  services/vaults/archive/restored_entry.ts services/vaults/archive/save_rights.ts
  translators/sdk/script/places.ts servers/volume/absent_contents.ts state/volume/cache/cache_settings.ts
  state/store/file_use.ts state/store/ino_at.ts state/store/sqlite_files.ts state/volume/for_worker.ts
  servers/volume/history/moments.ts state/store/absent_rows.ts translators/manifest/manifest.ts
  state/external/leaves.ts state/store/thin_rows.ts state/store/unfinished_copies.ts state/store/growing_mark.ts
  translators/compute/key.ts translators/compute/runs/labels.ts translators/compute/runs/without_node.ts
  translators/compute/runs/module_failure.ts translators/compute/runs/needs_seed.ts translators/engine/guest/legacy_text.ts
 `
  .trim().split(/\s+/);
