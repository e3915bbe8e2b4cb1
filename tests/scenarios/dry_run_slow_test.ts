/** Dry runs and reports on one node that has one of everything. Node and commands run in this process. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { cpSync, readdirSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { all } from "../../cli/base/command_line/testing/all_commands.ts";
import { dispatch } from "../../cli/dispatch.ts";
import { standardOutput } from "../../cli/base/output_streams.ts";
import { lockHome } from "../../node/home/lock.ts";
import { liveNode } from "../../services/testing/live_node.ts";
import { newPaperKey } from "../../services/vaults/format/mod.ts";
import { galleryFolder } from "../../translators/gallery/mod.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { LAUNCHER } from "../../os/mod.ts";

/** A command, and its output. `~` is the home. With `nope` in place of the word in brackets, the command must fail. */
const DRY_RUNS: readonly [string, RegExp][] = [
  ["rm [/data/note]", /remove \/data\/note/],
  ["mv [/data/note] /data/name", /\/data\/name/],
  ["cp [/data/note] /data/name", /replace \/data\/name/],
  ["put [~/b/name] /data/note", /replace \/data\/note/],
  ["get [/data/note] ~/b/name", /replace .*b\/name/],
  ["restore /data/note [first]", /\/data\/note/],
  ["snapshot restore data [first]", /note/],
  ["snapshot rm data [first]", /first/],
  ["volume rm [spare]", /delete the volume spare/],
  ["volume gc [data]", /history of data/],
  ["volume purge [/data/gone]", /of \/data\/gone/],
  ["volume retention [data] --daily 3 --reset", /"daily" .* to 3 days/],
  ["volume retention data --size [1MB]", /from none to 1/],
  ["volume cache [data] 8MB", /keep at most 8.* the rest in .*usb/],
  ["volume cache data 8MB --vault [~/a/usb]", /keep at most/],
  ["volume cache [data] none", /end the cache limit/],
  ["volume pin [/data/note]", /fetch \/data\/note/],
  ["volume local [data] --remove target", /glob target/],
  ["volume import data --over < ~/b.tar", /^Would replace name\nWould add 2 files/],
  ["folder rm [~.synced]", /end the sync/],
  ["folder confirm [~.synced]", /deletion/],
  ["folder revert [~.synced]", /undo/],
  ["unmount [/bound]", /unmount \/data from \/bound/],
  ["unmount [/data] /bound", /unmount \/data from \/bound/],
  ["search --forget", /delete the search index/],
  ["vault add [data] ~/a/usb --new-key", /replace the paper key/],
  ["vault prune [data] ~/a/usb --shorten --key ~/paper --yes", /keep only every restore point/],
  ["vault restore [data] ~/a/usb --to ~/recovered --key ~/paper", /restore the state of/],
  ["vault rm [data] ~/a/usb --drop --yes", /delete data/],
  ["vault rm data ~/a/usb --forget 3f9a01c2", /that only 3f9a01c2 needs/],
  ["vault restore [data] ~/a/usb --as again --key ~/paper", /restore the volume again/],
  ["vault restore data ~/a/usb --as again --key ~/paper --cache [8MB]", /restore the volume again/],
  ["translator install [wc] --name mine", /replace the installed translator mine/],
  [`translator fetch mine [${"0".repeat(64)}]`, /replace the installed translator mine/],
  ["translator revoke [mine]", /permissions/],
  ["translator rm [mine]", /remove the translator mine/],
  ["server swap [kv]", /in the server kv/],
  ["server swap kv [~/next.ts]", /by .*next\.ts/],
  ["server set [kv] --option keys=5", /set options of kv/],
  ["server export [kv] ~/b.tar", /replace .*b\.tar with the state of kv/],
  ["server import kv [~/kv.tar]", /replace the state of kv/],
  ["server rm [kv] --purge", /remove the server kv/],
  ["server secret [word] --rm", /delete the secret word/],
  ["server secret word", /replace the secret word/],
  ["mcp undo [last]", /of \/data\/agent\/file\nWould undo the changes of \/data\/agent\n/],
  ["mcp forget [last]", /record of the session/],
  ["ask --forget", /choices/],
  ["undo --forget", /nothing/],
  ["apply [~/empty.yaml]", /kv/],
  ["rollback", /replace lux9\.yaml[^]*change \w+: /],
  ["token revoke [TOKEN]", /revoke/],
  ["share-link revoke [LINK]", /revoke/],
  ["release withdraw [9.0.0]", /withdraw the release 9\.0\.0/],
  ["release rekey --root-key [~/release.key]", /replace the signing key/],
  [
    "release rekey --root-key ~/release.key --keys ~/lost --repository [~/releases.web]",
    /replace the signing key/,
  ],
  ["registry withdraw first [1.0.0]", /withdraw first 1\.0\.0/],
  ["registry rekey --root-key [~/registry.key]", /replace the signing key/],
  ["registry install [first] --yes", /replace first 1\.0\.0 by 1\.1\.0/],
  ["registry update [first]", /replace first 1\.0\.0 by 1\.1\.0/],
  ["registry rm [first]", /remove the package first/],
  ["registry forget [unused]", /forget the registry unused/],
];

/** Dry runs that this node must refuse. Most need a mesh, a mount or an earlier event to succeed. */
const REFUSED: readonly [string, RegExp][] = [
  ["server rollback kv", /never swapped/],
  ["vault restore ~/a/usb --key ~/paper", /has a volume data/],
  ["volume pin /data/nope", /No such|nope/],
  ["volume pin /data/note --remove", /no pin/],
  ["translator install wc --name first", /package of a registry/],
  ["translator untrust x", /not trusted/],
  ["translator install wc --name other --mesh", /no mesh/],
  ["umount ~/b", /Nothing is mounted/],
  ["dev rm x", /no device/],
  ["borrow --end 1", /no borrow 1/],
  ["link rm ~/b/name", /not linked/],
  ["link approve ~/b/name", /not linked/],
  ["conflicts resolve /data/note", /conflict/],
  ...[
    "mesh deny x /data",
    "mesh revoke x",
    "mesh leave",
    "mesh voters remove x",
    "invite --replace x",
    "attest --unpin",
    "unshare data",
    "unsubscribe data",
  ]
    .map((line): [string, RegExp] => [line, /mesh/]),
  ["update roll 9.0.0", /release/],
  ["update abort", /No roll/],
  ["update rollback", /none can go back/],
  ...["lock x", "once x", "cpu x", "enter", "search x", "ask x", "invite", "volume local data x"]
    .map((line): [string, RegExp] => [line, /--dry-run is for/]),
];

/** These reports show the state that is not in plain files of the home. */
const STATE = [
  "ns",
  "ls -lR /data",
  "history /data/gone",
  "history /data/note",
  "snapshot ls data",
  "volume cache data",
  "server ls",
  "mcp sessions",
  "token ls",
];
const REPORTS =
  `status, status --short, stat /data, du, ps, top --once, advise, why /data, plan, quota, version,
  folder ls, link ls, link diff, volume ls, volume info data, volume retention data, volume local data,
  snapshot diff data first, vault ls, conflicts ls, translator ls, translator inspect mine, dev ls, restore,
  search --status, borrow --list, lock --list, lock x, once --list, once x, undo --list, rollback --list,
  ask --choices, share-link ls, home status, policy test, audit verify, release list, update status,
  registry ls, registry search`.split(/,\s+/);

Deno.test("every dry run is in a table", () => {
  const lines = [...DRY_RUNS, ...REFUSED].map(([line]) => `${line} `);
  const others = all.filter(([name, { options }]) =>
    options.some(({ long }) => long === "--dry-run") && !lines.some((line) => line.startsWith(`${name} `))
  );
  // The first three have tests of their own. A fault in the last would remove this program.
  assert.deepEqual(others.map(([name]) => name), ["mount", "sync", "deploy", "uninstall"]);
});

Deno.test("a node with one of everything", async (t) => {
  using stack = new DisposableStack();
  await using node = await liveNode();
  const { home } = node;
  stack.defer(() => rmSync(`${home}.synced`, { recursive: true, force: true }));
  // Commands know by the home's lock that a node runs.
  stack.adopt(lockHome(home, "")!, (lock) => lock.release());
  const run = (line: string) => lux9(home, line);
  await furnish(home);
  const token = JSON.parse(await run("token create --json")).id;
  const link = JSON.parse(await run("share-link /data/note --json")).id;
  const dry = (line: string) =>
    run(line.replace("TOKEN", token).replace("LINK", link).replace(/ < |$/, " --dry-run$&"));
  const state = async () => [
    filesOf(home),
    (await node.json("/vaults.json")).vaults[0].paperKey,
    ...await Array.fromAsync(STATE, async (line) => JSON.parse(await run(`${line} --json`))),
  ];
  const before = await state();

  for (const [line, output] of DRY_RUNS) {
    await t.step(line, async () => {
      const good = line.replace(/[[\]]/g, "");
      assert.match(await dry(good), output);
      const [, { options }] = all.find(([name]) => `${line} `.startsWith(`${name} `))!;
      // For undo, --json means --list.
      if (!line.startsWith("undo") && options.some(({ long }) => long === "--json")) {
        JSON.parse(await dry(`${good} --json`));
      }
      if (good !== line) await assert.rejects(dry(line.replace(/\[.*\]/, "nope")));
    });
  }
  for (const [line, reason] of REFUSED) {
    await t.step(`refused: ${line}`, () => assert.rejects(dry(line), reason));
  }
  await t.step("the dry runs have changed nothing", async () => assert.deepEqual(await state(), before));
  for (const line of REPORTS) {
    await t.step(`${line} --json`, async () => void JSON.parse(await run(`${line} --json`)));
  }
});

async function furnish(home: string): Promise<void> {
  const manifest = (version: string) => JSON.stringify({ name: "first", version });
  const files = {
    "paper": await newPaperKey(),
    "http.yaml": `http: ["127.0.0.1:${freePort()}"]`,
    "empty.yaml": "{}",
    "secrets/word": "secret",
    "next.ts": "",
    "v1/manifest.yaml": manifest("1.0.0"),
    "v2/manifest.yaml": manifest("1.1.0"),
    "bundle/lux9": "",
    "bundle/cli/version.ts": 'export const VERSION = "9.0.0";',
    "bundle/state/store/schema.ts": "export const FORMAT = 99;",
    "agent": [
      {
        method: "initialize",
        params: {
          protocolVersion: "2025-06-18",
          capabilities: {},
          clientInfo: { name: "test", version: "1" },
        },
      },
      {
        method: "tools/call",
        params: { name: "write", arguments: { path: "/data/agent/file", content: "new" } },
      },
    ].map((call, id) => `${JSON.stringify({ jsonrpc: "2.0", id, ...call })}\n`).join(""),
  };
  for (const [path, text] of Object.entries(files)) {
    Deno.mkdirSync(dirname(`${home}/${path}`), { recursive: true });
    Deno.writeTextFileSync(`${home}/${path}`, text, { mode: 0o700 });
  }
  for (const name of ["v1", "v2"]) {
    cpSync(`${galleryFolder("head")}/module.wasm`, `${home}/${name}/module.wasm`);
  }
  execFileSync("tar", ["-cf", `${home}/b.tar`, "-C", `${home}/b`, "."]);
  const lines = `apply ~/http.yaml,
    put ~/a/name /data/note, put ~/a/name /data/name, snapshot create data first, put ~/c/name /data/note,
    put ~/a/name /data/gone, history /data/gone, rm /data/gone,
    mcp < ~/agent, volume create spare, bind /data /bound,
    volume local data target, folder add ~.synced /data/synced, vault add data ~/a/usb --key ~/paper,
    translator install head --name mine, server add kv --lazy, server export kv ~/kv.tar, search note,
    release init --repository ~/releases.web --root-key ~/release.key, release publish ~/bundle,
    registry init --repository ~/registry.web --root-key ~/registry.key, registry publish ~/v1, registry publish ~/v2,
    registry add lab ~/registry.web, registry install first@1.0.0 --yes, registry add unused ~/registry.web,
    unmount /vol/spare`;
  for (const line of lines.split(/,\s+/)) await lux9(home, line);
}

/** Runs a command, and returns its output. Only one that ends with `< FILE` needs a process. */
async function lux9(home: string, line: string): Promise<string> {
  const [words, input] = line.replaceAll("~", home).split(" < ");
  const args = ["--home", home, ...words.split(" ")];
  if (input) {
    const { code, stdout } = await new Deno.Command("sh", {
      args: ["-c", '"$@" < "$0" 2>&1', input, LAUNCHER, ...args],
    }).output();
    const text = new TextDecoder().decode(stdout);
    assert.equal(code, 0, text);
    return text;
  }
  let text = "";
  const { writeSync } = standardOutput;
  standardOutput.writeSync = (bytes) => (text += new TextDecoder().decode(bytes), bytes.length);
  try {
    assert.equal(await dispatch(args), 0, line);
    return text;
  } finally {
    standardOutput.writeSync = writeSync;
  }
}

/** The names in the home, with the hashes of files. Logs and stores also change by themselves, and are left out. */
function filesOf(home: string): string[] {
  return readdirSync(home, { recursive: true, withFileTypes: true }).flatMap((entry) => {
    const path = `${entry.parentPath}/${entry.name}`;
    const name = path.slice(home.length + 1);
    if (/^(audit\.d|agreed\.d|vaults\/|(volumes|a\/usb)\/.*\/)|-(wal|shm)$/.test(name)) return [];
    return entry.isFile() && !/sqlite|\.db/.test(name)
      ? `${name} ${hash("sha1", Deno.readFileSync(path))}`
      : name;
  }).sort();
}
