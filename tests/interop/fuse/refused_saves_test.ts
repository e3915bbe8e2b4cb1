/** A good and a bad text, saved into each kind of checked file, by each common program and through both mounts. */
import assert from "node:assert/strict";
import { O, Tree } from "../../../9p/mod.ts";
import { IS_SHORT } from "../../support/form.ts";
import { until } from "../../support/slowness.ts";
import { run } from "../command.ts";
import { interopTest } from "../interop_test_case.ts";
import { mountFuse, ninepfuseMissing } from "../ninepfuse.ts";
import { Rig, rigMissing, sh } from "./rig.ts";

interface Kind {
  readonly path: string;
  /** Where the saved text shows, if not at `path`. */
  readonly stored?: string;
  /** The folder of its refused texts. */
  readonly kept: string;
  /** Texts that contain `mark`. */
  good(mark: string): string;
  bad(mark: string): string;
}

const WAIT_MS = 10_000;
const POLICY = {
  kept: "/x/@refused",
  good: (mark: string) => `rules: [{ deny: read, who: "node:*", path: /${mark} }]\n`,
  bad: (mark: string) => `# ${mark}\nrules: [{ deny: wrte, who: "node:*", path: /a }]\n`,
};
const upTo = (bytesMax: number) => ({
  good: (mark: string) => `${mark}\n`,
  bad: (mark: string) => `${mark}\n${`${"x".repeat(1023)}\n`.repeat(bytesMax / 1024)}`,
});
const KINDS: readonly Kind[] = [
  { path: "/policies/p.yaml", ...POLICY },
  { path: "/agreed/policies/p.yaml", ...POLICY },
  { path: "/agreed/file", kept: "/x/@refused", ...upTo(64 * 1024) },
  { path: "/kv/keys/key", kept: "/kv/refused", ...upTo(1024 * 1024) },
  {
    path: "/x/yaml2json/mem/c.yaml",
    stored: "/mem/c.yaml",
    kept: "/x/@refused",
    good: (mark) => `{"a": "${mark}"}\n`,
    bad: (mark) => `{"a": ${mark}}\n`,
  },
  {
    path: "/docs/edit/d.json",
    stored: "/docs/d.json",
    kept: "/docs/refused",
    good: (mark) => `{"$base": "now", "a": "${mark}"}\n`,
    bad: (mark) => `{"$base": "now", "a": ${mark}}\n`,
  },
];

/** Each saves the text of the file $1, which is on the machine's disk, as $2. */
const PROGRAMS = {
  ">": 'text=$(cat "$1"); printf "%s\\n" "$text" >"$2"',
  "cp": 'cp "$1" "$2"',
  "mv": 'mv "$1" "$2"',
  "sed -i": 'sed -i -n "1r $1" "$2"',
  "vim": 'vim -N -u NONE -i NONE -es -c "set backupskip=" ' +
    '-c %d -c "call setline(1, readfile(\\"$1\\"))" -c w -c q "$2"',
  "vim with a backup elsewhere":
    'vim -N -u NONE -i NONE -es -c "set backupskip= backupcopy=no backupdir=$HOME" ' +
    '-c %d -c "call setline(1, readfile(\\"$1\\"))" -c w -c q "$2"',
};

interopTest("fuse: a refused save loses nothing", rigMissing("vim"), async (t) => {
  await using rig = await Rig.start();
  await rig.lux9("server", "add", "kv", "--at", "/kv");
  await rig.lux9("server", "add", "documents", "--at", "/docs", "--option", "store=/volume/state");
  await using tree = await Tree.dial(rig.address);
  await tree.writeFile("/mem/c.yaml", "a: first\n");
  for (const { path, good } of KINDS) await tree.writeFile(path, good("first"));
  const source = `${rig.folder}/source`;
  let count = 0;

  const shows = (kind: Kind, mark: string) =>
    tree.readText(kind.stored ?? kind.path).then((text) => text.includes(mark), () => false);

  async function keptPath({ kept }: Kind, mark: string): Promise<string | undefined> {
    for await (const { name } of tree.list(kept)) {
      if (!name.endsWith(".why") && (await tree.readText(`${kept}/${name}`)).includes(mark)) {
        return `${kept}/${name}`;
      }
    }
  }

  async function save(script: string, text: string, path: string) {
    await Deno.writeTextFile(source, text);
    return await run("sh", ["-c", script, "sh", source, path], { env: { HOME: rig.folder } });
  }

  for (const kind of KINDS.filter(({ path }) => /^\/(policies|agreed\/policies|kv|docs)\//.test(path))) {
    await t.step(`lux9 put leaves ${kind.path} in place when a refusal has brought it back`, async () => {
      await Deno.writeTextFile(source, kind.bad("put"));
      await tree.remove(kind.path);
      await assert.rejects(rig.lux9("put", source, kind.path));
      assert.ok(await shows(kind, "first"));
      await tree.remove((await keptPath(kind, "put"))!);
    });
  }

  await t.step("while mv writes a document, readers get the old one, and a second mv fails", async () => {
    await tree.remove("/docs/edit/d.json");
    const between = tree.readText("/docs/d.json");
    await using file = await tree.create("/docs/edit/d.json", 0o600, O.WRONLY);
    for (const text of [await between, await tree.readText("/docs/edit/d.json")]) assert.match(text, /first/);
    await assert.rejects(tree.remove("/docs/edit/d.json"), { code: "EBUSY" });
    await file.write(0, new TextEncoder().encode(KINDS.at(-1)!.good("second")));
  });

  if (IS_SHORT) return;

  for (const way of ["the own mount", "9pfuse"]) {
    const missing = way === "9pfuse" ? ninepfuseMissing() : undefined;
    if (missing) {
      console.log(`SKIP refused saves through 9pfuse: ${missing}`);
      continue;
    }
    await using mount = way === "9pfuse" ? await mountFuse(rig.address) : await rig.mount();
    for (const kind of KINDS) {
      for (const [program, script] of Object.entries(PROGRAMS)) {
        await t.step(`${program} into ${kind.path}, through ${way}`, async () => {
          const path = mount.directory + kind.path;
          const good = `good${++count}.`;
          const bad = `bad${count}.`;
          const saved = await save(script, kind.good(good), path);
          if (program === "mv" && kind.path.startsWith("/x/")) {
            // A view cannot be removed, so mv stops before it writes, and keeps its source.
            assert.match(saved.stderr, /unable to remove target/);
            return assert.equal(await Deno.readTextFile(source), kind.good(good));
          }
          assert.equal(saved.code, 0, saved.stderr);
          await until("the good text is saved", () => shows(kind, good), WAIT_MS);

          const { code } = await save(script, kind.bad(bad), path);
          // A shell ignores the error of a close, and 9pfuse does not pass it on.
          const carriesError = program === "sed -i" || program !== ">" && way === "the own mount";
          if (carriesError) assert.notEqual(code, 0);
          await until("the bad text is kept", async () => await keptPath(kind, bad) !== undefined, WAIT_MS);
          const kept = (await keptPath(kind, bad))!;
          await until("the old text is back", () => shows(kind, good), WAIT_MS);
          const name = kept.slice(kept.lastIndexOf("/") + 1);
          await until(
            "the status names the kept text",
            async () => (await tree.readText("/status.json")).includes(name),
            WAIT_MS,
          );
          await tree.remove(kept);
        });
      }
    }

    await t.step(`an open document has the size of its own version, through ${way}`, async () => {
      const path = `${mount.directory}/docs/d.json`;
      await Deno.stat(path);
      await tree.writeFile("/docs/edit/d.json", KINDS.at(-1)!.good(way.repeat(10)));
      using file = await Deno.open(path);
      const { size } = await file.stat();
      await tree.writeFile("/docs/edit/d.json", KINDS.at(-1)!.good("short"));
      const count = await file.read(new Uint8Array(4096));
      assert.deepEqual([size, (await file.stat()).size], [count, count]);
    });

    await t.step(
      `a new document can be read at once, and a refused mv is not misnamed, through ${way}`,
      async () => {
        const docs = `${mount.directory}/docs`;
        const name = `n${++count}.json`;
        await sh('cd "$1"; echo \'{"i":1}\' >"edit/$2"; grep -q \'"i"\' "$2"', docs, name);
        const moved = await run("sh", [
          "-c",
          'cd "$1"; echo { >tmp; sync tmp; mv tmp d.json',
          "sh",
          `${docs}/edit`,
        ]);
        assert.match(moved.stderr, /cannot move 'tmp' to 'd.json'/);
        await tree.remove("/docs/edit/tmp");
      },
    );

    await t.step(`programs append to one key, through ${way}`, async () => {
      const script = 'echo 0 >>"$1"; (echo out; echo error >&2) >>"$1" 2>>"$1"; ' +
        'for j in a bb; do (for i in 1 2 3 4 5; do echo $j$i >>"$1"; done) & done; wait';
      const path = `/kv/keys/log${++count}`;
      await sh(script, mount.directory + path);
      const lines = async () => (await tree.readText(path)).split("\n").sort().join(" ").trim();
      await until("all lines are stored", async () => (await lines()).split(" ").length >= 13, WAIT_MS);
      assert.equal(await lines(), "0 a1 a2 a3 a4 a5 bb1 bb2 bb3 bb4 bb5 error out");
    });

    await t.step(`two programs write one policy, through ${way}`, async () => {
      const parts = `{ /bin/echo "rules: ["; /bin/echo "] # $2"; } >"$1/policies/p.yaml"`;
      await sh(parts, mount.directory, way);
      await until("both parts are saved", () => shows(KINDS[0], way), WAIT_MS);
    });
  }
});
