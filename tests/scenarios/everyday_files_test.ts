/** Files as people save them, through the commands: several at once, in recipes, and in archives. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { computingNode, whyNot } from "../translators/computing_node.ts";
import { slow } from "../support/form.ts";
import { TestNode } from "../support/node.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { text } from "../support/read_tree.ts";

/** Runs a script in a new folder, with `lux9` for that node. It must succeed; both its outputs are returned. */
async function shell({ home }: TestNode, script: string): Promise<string> {
  const { success, stdout } = await new Deno.Command("sh", {
    args: ["-ec", `exec 2>&1; lux9() { "$LAUNCHER" "$@" --home "$NODE_HOME"; }\n${script}`],
    cwd: await Deno.makeTempDir({ dir: home }),
    env: { LAUNCHER, NODE_HOME: home },
    stdin: "null",
  }).output();
  const said = new TextDecoder().decode(stdout);
  assert.ok(success, said);
  return said;
}

Deno.test("put, cp, mv and get take many sources, and go on after one that fails", async () => {
  await using node = await TestNode.start();
  const said = await shell(
    node,
    `
    mkdir other back; echo 1 > a; echo 2 > b; echo 3 > other/a
    lux9 put a missing other/a b /data/ || echo "exit $?"
    lux9 put a b /data/a || echo "exit $?"
    lux9 mkdir /data/c /data/m
    lux9 cp /data/a /data/b /data/c
    lux9 mv /data/c/a /data/c/b /data/m
    lux9 get /data/m/a /data/m/b back
    cat back/a back/b`,
  );
  assert.match(said, /^.*missing.*\n.*other\/a is left out.*\nexit 1\n.*not a directory.*\nexit 2\n1\n2\n$/);
});

slow.test("volume import takes gzip, holes and names in Latin-1, and export gives the names back", async () => {
  await using node = await TestNode.start();
  await shell(
    node,
    String.raw`
    mkdir in out; name=$(printf 'gr\366\337e')
    truncate -s 300K "in/$name"; printf data >> "in/$name"; truncate -s 1M "in/$name"
    tar -czSf in.tgz -C in .
    lux9 volume import bytes < in.tgz
    lux9 volume export bytes > out.tar
    tar -xf out.tar -C out
    diff -r in out
    lux9 volume import letters --encoding latin1 < in.tgz
    lux9 cat /vol/letters/größe | cmp - "in/$name"`,
  );
});

const reason = whyNot();
if (reason) console.log(`SKIP recipes over several files: ${reason}`);

slow.test("a recipe reads each of its files as it was saved, and its reader sees the notes", {
  ignore: reason !== undefined,
}, async () => {
  await using computing = await computingNode(["sha256"], {
    prepare: (home) =>
      Deno.writeTextFile(`${home}/translators/sha256/manifest.yaml`, "name: sha256\ninput: [text/plain]"),
  });
  const { node, tree } = computing;
  const files = {
    "a.txt": "red\nblue",
    "b.txt": "green\n",
    "both": "red\nblue\ngreen\n",
    "1.csv": "name,qty\ntea,1",
    "2.csv": Buffer.from("\ufeffqty\tname\r\n2\t茶", "utf16le"),
    "3.csv": "",
    "4.csv": Buffer.from("sep=;\r\nname;qty\r\nKäse;3\r\n", "latin1"),
    "5.csv": "bun,4\n",
    "Report [final].md": "final\n",
    "Report f.md": "other\n",
  };
  for (const [name, contents] of Object.entries(files)) {
    await Deno.writeFile(node.data(name), Buffer.from(contents));
  }
  let count = 0;
  const made = async (from: string, pipe: string) => {
    await Deno.writeTextFile(node.data(`out${++count}.fn`), JSON.stringify({ from, pipe }));
    return await text(tree, `/data/out${count}`);
  };
  const rows = ["tea", "茶", "Käse", "bun"].map((name, i) => ({ name, qty: `${i + 1}` }));
  assert.deepEqual(JSON.parse(await made("*.csv", "csv2json")), rows);
  assert.equal(await made("out1", "wc:lines=true"), "6\n");
  assert.match(await shell(node, "lux9 cat /data/out2"), /csv2json: Input 4 of 5: .* windows-1252/);
  assert.equal(await made("[ab].txt", "sort"), "blue\ngreen\nred\n");
  assert.equal(await made("*.txt", "head:2"), "red\nblue\n");
  assert.equal(await made("*.txt", "head:bytes=9"), "red\nblueg");
  assert.equal(await made("*.txt", "wc"), "      2       3      14\n");
  // This module knows nothing of files: by its manifest, the node ends their lines for it.
  assert.equal(await made("*.txt", "sha256"), await made("both", "sha256"));
  assert.equal(await made("Report [final].md", "head"), "final\n");
  await assert.rejects(made("a.txt", "grep:full, stop"));
  assert.match(await text(tree, "/log/errors"), /argument of grep, write %2C/);
  assert.equal(await made("*[final]*", "head"), "final\n");
});
