/** `lux9 restore`, this machine's paths, the reasons of errors and `--dry-run`, as a user types them. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { exists, PROGRAM_ROOT } from "../../../os/mod.ts";
import { Tree } from "../../../9p/mod.ts";
import { versionsOf } from "../../../faces/client/history/mod.ts";
import { socketOf } from "../../../node/home/mod.ts";
import { processClaim } from "../../../node/users/mod.ts";
import { IS_SHORT } from "../../support/form.ts";

Deno.test("commands in a synced folder", async (t) => {
  await using stack = new AsyncDisposableStack();
  const top = await Deno.makeTempDir({ prefix: "lux9-restore-" });
  stack.defer(() => Deno.remove(top, { recursive: true }));
  const cwd = `${top}/docs`;
  Deno.mkdirSync(cwd);
  const env = { XDG_DATA_HOME: `${top}/home`, PATH: `${PROGRAM_ROOT}:${Deno.env.get("PATH")}` };
  const sh = async (script: string, expected = 0): Promise<string> => {
    const { code, stdout } = await new Deno.Command("bash", {
      args: ["-ec", `exec 2>&1; ${script}`],
      cwd,
      env,
      stdin: "null",
    }).output();
    const text = new TextDecoder().decode(stdout);
    assert.equal(code, expected, `${script}\n${text}`);
    return text;
  };
  const undo = (output: string) => sh(/To undo this: (.*)/.exec(output)![1]);
  await sh("cd ..; lux9 up --detach");
  stack.defer(async () => void await sh("lux9 down"));
  await sh(
    "mkdir -p d/e data; for f in a other d/b d/c d/e/f data/x; do echo one > $f; done; lux9 folder add . /data/p; lux9 snapshot create data first",
  );
  await using tree = await Tree.dial({ net: "unix", path: socketOf(`${top}/home/lux9`) }, processClaim());

  await t.step("a file goes back, and the way back keeps an unsynced edit and later work", async () => {
    const output = await sh("echo two > a; lux9 restore a");
    assert.equal(await sh("cat a; echo later > other"), "one\n");
    await undo(output);
    assert.equal(await sh("cat a other"), "two\nlater\n");
    const { version } = JSON.parse(await sh("lux9 history a --json")).at(-1);
    await sh(`lux9 restore a @${version} --to ../copy`);
    assert.equal(await sh("cat a ../copy"), "two\none\n");
    assert.match(await sh("lux9 restore a --to other", 1), /exists/);
  });

  await t.step("a folder gets its removed files, but no renamed ones", async () => {
    await sh("lux9 rm /data/p/d/b; lux9 mv /data/p/d/c /data/p/d/moved");
    assert.match(await sh("lux9 restore"), /removed +\/data\/p\/d\/b\n/);
    await sh("cd d; lux9 restore .");
    assert.equal(await sh("ls d"), "b\ne\nmoved\n");
  });

  await t.step("a removed folder comes back whole, and goes again", async () => {
    const output = await sh("rm -r d/e; lux9 restore d/e");
    assert.equal(await sh("cat d/e/f"), "one\n");
    await undo(output);
    assert.equal(exists(`${cwd}/d/e`), false);
  });

  await t.step("several files need consent, and newer ones stay without --exact", async () => {
    assert.match(await sh("lux9 restore . first", 2), /replaces 2 files.*--yes/);
    await sh("lux9 restore d first");
    assert.deepEqual(JSON.parse(await sh("lux9 restore d first --exact --dry-run --json")).changes, [{
      action: "remove",
      path: "/data/p/d/moved",
    }]);
    assert.equal(await sh("ls d"), "b\nc\ne\nmoved\n");
    await sh("lux9 restore d first --exact");
    assert.equal(await sh("ls d; cat a"), "b\nc\ne\ntwo\n");
  });

  if (IS_SHORT) return;

  await t.step("a database with a live journal is refused, and an old journal stays away", async () => {
    const database = new DatabaseSync(`${top}/db`);
    database.exec("pragma journal_mode=wal; create table t(x)");
    await sh(
      "lux9 put - /data/db <../db; lux9 snapshot create data empty; cp ../db-wal ../log; lux9 put ../db-wal /data",
    );
    database.close();
    assert.match(await sh("lux9 restore /data/db empty", 1), /db-wal holds changes/, "only the WAL differs");
    assert.match(
      await sh("lux9 put ../db /data; lux9 put ../log /data/db-wal; lux9 restore /data/db empty", 1),
      /db-wal holds changes/,
    );
    assert.doesNotMatch(await sh("lux9 rm /data/db-wal; lux9 restore /data --dry-run"), /db-wal/);
  });

  await t.step("the refusal of a database prints a command that restores it with its journal", async () => {
    await sh(
      String.raw`printf '\x37\x7f\x06\x82%0100d' 0 | lux9 put - /data/db-wal`,
    );
    const refusal = await sh("lux9 restore /data/db empty", 1);
    const ofLastVersion = await sh(
      "echo bad | lux9 put - /data/db; lux9 put ../log /data/db-wal; lux9 restore /data/db",
      1,
    );
    assert.match(ofLastVersion, /lux9 snapshot restore data TIME \/data\/db/);
    await sh(/lux9 snapshot restore.*/.exec(refusal)![0]);
    await sh("lux9 stat /data/db-wal", 1);
  });

  await t.step(
    "a file that was overwritten through a symbolic link is not reported as restored",
    async () => {
      await sh("ln -s d/b latest; lux9 folder scan .; lux9 snapshot create data linked; echo bad > latest");
      const refusal = await sh("lux9 restore latest linked", 1);
      await sh(/lux9 restore .*/.exec(refusal)![0]);
      assert.match(await sh("lux9 restore latest linked; cat latest"), /Nothing to restore.*\none\n$/);
    },
  );

  await t.step("a symbolic link to a folder goes back, and that folder stays", async () => {
    await sh("ln -s d run; lux9 folder scan .; lux9 snapshot create data run; mkdir new; echo new > new/f");
    await sh("ln -sfn new run; lux9 restore run run --exact --yes");
    assert.equal(await sh("readlink run; cat new/f"), "d\nnew\n");
    assert.match(await sh("lux9 rm -r run", 1), /write \/data\/p\/run\n/);
  });

  await t.step("no path is guessed for a destructive command", async () => {
    assert.match(await sh("lux9 restore data/x first", 2), /two meanings: \/data\/x .* \/data\/p\/data\/x/);
    assert.match(await sh("lux9 rm a", 1), /write \/data\/p\/a\n/);
    assert.match(await sh("lux9 mv a /data/b", 1), /write \/data\/p\/a\n/);
    assert.match(await sh("lux9 ls data"), /^p\/$/m);
  });

  await t.step("a file that is ignored too late is reported until it leaves the volume", async () => {
    await sh("mkdir ../trip; echo secret > ../trip/pw; lux9 folder add ../trip");
    const advice = /still in the volume.*lux9 rm -r \/data\/trip\/pw /;
    assert.match(await sh("echo pw > ../trip/.lux9ignore; lux9 folder scan ../trip"), advice);
    // This upload never reaches the folder, so the volume has its only copy.
    const status = await sh("echo uploaded | lux9 put - /data/trip/pw; lux9 folder scan ../trip");
    const command = /lux9 get .*(?= \(then)/.exec(status)![0].replace("DIR", "../kept");
    assert.doesNotMatch(await sh(`mkdir ../kept; ${command}; lux9 folder scan ../trip`), advice);
    assert.equal(await sh("cat ../trip/pw ../kept/pw"), "secret\nuploaded\n");
  });

  await t.step("the advice for a moved folder has its path in the tree", async () => {
    assert.match(
      await sh("mv ../trip ../tour; lux9 folder add ../tour"),
      /folder add \S+tour \/data\/trip\n/,
    );
    assert.match(await sh("lux9 folder rm ../trip"), /folder add NEW \/data\/trip\n/);
  });

  await t.step("conflicts resolve takes a local path whose first name the tree has too", async () => {
    assert.match(await sh("lux9 conflicts resolve data/x", 1), /\/data\/p\/data\/x is not a conflict file/);
  });

  await t.step("a served folder has paths, but no history", async () => {
    await sh("mkdir ../served; lux9 serve ../served /s; lux9 cp a ../served/a");
    assert.equal(await sh("cat ../served/a"), "two\n");
    assert.match(await sh("lux9 restore ../served/a", 1), /has no history/);
  });

  await t.step("a linked file goes back from its unsynced edit", async () => {
    await sh(
      "echo one > ../rc; lux9 link ../rc --trusted --from /data/rc; echo two > ../rc; lux9 restore ../rc",
    );
    assert.equal(await sh("cat ../rc"), "one\n");
  });

  await t.step("folder add without PATH takes a free /data/NAME, and keeps it when repeated", async () => {
    await sh(
      "for d in x y; do mkdir -p ../$d/notes; echo $d > ../$d/notes/$d; done; for d in x y x; do lux9 folder add ../$d/notes; done",
    );
    assert.equal(await sh("lux9 ls /data/notes; lux9 ls /data/notes-2; ls ../x/notes"), "x\ny\nx\n");
  });

  await t.step("--dry-run changes nothing", async () => {
    await sh("lux9 snapshot create data dry");
    for (
      const words of [
        "rm -r /data/p",
        "mv /data/p/a /data/p/other",
        "cp a other",
        "put - a",
        "get a ../copy",
        "snapshot rm data dry",
        "snapshot restore data first",
      ]
    ) {
      assert.match(await sh(`lux9 ${words} --dry-run`), /^Would /m);
    }
    assert.match(await sh("lux9 snapshot diff data dry; cat ../copy"), /^No changes.*\none\n$/);
  });

  for (const name of [`"it's"`, "'a\\b'", "$'new\\nline'"]) {
    await t.step(`${name} goes back, and the printed command undoes it`, async () => {
      await sh(`echo one > ${name}; lux9 folder scan .; echo two > ${name}`);
      const output = await sh(`lux9 restore ${name}; cat ${name}`);
      assert.match(output, /\none\n$/);
      await undo(output);
      assert.equal(await sh(`cat ${name}`), "two\n");
    });
  }

  await t.step("a save that first empties the file, as through 9pfuse, is one version", async () => {
    await sh("for text in one '' two; do printf %s $text > saved; lux9 folder scan .; done");
    assert.match(
      await sh("lux9 restore; lux9 restore saved; cat saved"),
      /replaced +\/data\/p\/saved\n.*\none$/s,
    );
  });

  await t.step("a save by renaming replaces a file, and does not remove it", async () => {
    await sh("lux9 mkdir /data/r; for f in will new; do echo $f | lux9 put - /data/r/$f; done");
    assert.match(await sh("lux9 mv /data/r/new /data/r/will; lux9 restore"), /replaced +\/data\/r\/will\n/);
    assert.doesNotMatch(
      await sh("lux9 mv /data/r/will /data/r/sorted; lux9 restore; lux9 restore /data/r --dry-run"),
      /will/,
    );
  });

  await t.step("the remains of a failed copy are not offered", async () => {
    const part = `/data/r/.lux9-part-${"0".repeat(24)}`;
    await sh(
      `lux9 mkdir ${part}; lux9 put a ${part}/half; lux9 snapshot create data half; lux9 rm -r ${part}`,
    );
    assert.doesNotMatch(await sh("lux9 ls -a /snap/data/half/r"), /lux9-part/);
    assert.doesNotMatch(await sh("lux9 restore; lux9 restore /data/r --dry-run"), /lux9-part/);
  });

  await t.step(
    "a folder that was removed slowly comes back whole, and earlier removals are named",
    async () => {
      const step = (script: string) => sh(`${script}; lux9 folder scan .; lux9 restore --dry-run .`);
      await step("mkdir album; for f in blurred 1 2; do echo $f > album/$f; done");
      await step("rm album/blurred");
      await step("echo 3 > album/3");
      await step("rm album/1");
      await step("sleep 3; rm -r album");
      assert.match(await sh("lux9 restore album"), /leaves out 1 name removed earlier \(blurred\)/);
      assert.equal(await sh("cat album/*"), "1\n2\n3\n");
      assert.equal(await sh("lux9 restore album >/dev/null; cat album/blurred"), "blurred\n");
      assert.match(
        await sh("echo bad > album/1; lux9 restore album/1"),
        /Chose the version last modified \d/,
      );
    },
  );

  await t.step(
    "a second restore says that it undoes the first, and its advice goes further back",
    async () => {
      await sh("for text in good bad worse; do echo $text > twice; lux9 folder scan .; done");
      assert.doesNotMatch(await sh("lux9 restore twice"), /undoes/);
      await sh(/undoes that. To go further back: (.*)/.exec(await sh("lux9 restore twice"))![1]);
      assert.equal(await sh("cat twice"), "good\n");
    },
  );

  await t.step("after a move onto a file, restore names the file that was replaced", async () => {
    for (const [name, text] of [["ours", "won\n"], ["theirs", "draft\n"], ["theirs", "lost\n"]]) {
      await tree.writeFile(`/data/p/${name}`, text, 0o644);
      await versionsOf(tree, `/data/p/${name}`);
    }
    await tree.rename("/data/p/theirs", "/data/p/ours");
    const output = await sh("lux9 restore /data/p/ours");
    await sh(/the file that it replaced: (.*)/.exec(output)![1]);
    assert.equal(await sh("cat ours"), "won\n");
  });

  await t.step("history follows the renames of a file and of the folders above it", async () => {
    const step = (script: string) => sh(`${script}; lux9 folder scan .`);
    await step("mkdir -p trips/unsorted; for f in 1 2 3 letter; do echo $f > trips/unsorted/$f; done");
    // Inside the folder, the new file might be synced before its rename, and would then count as a removed file.
    await sh("lux9 snapshot create data trip; echo bad > ../new-letter");
    await step("rm trips/unsorted/{1,2}; mv ../new-letter trips/unsorted/letter");
    await step("mv trips/unsorted trips/oslo");
    await step("mv trips travel");
    await step("mv travel/oslo/letter travel/sent");
    assert.match(
      await sh("lux9 restore travel/sent; cat travel/sent"),
      /unsorted\/letter then\n.*\nletter\n$/s,
    );
    await undo(await sh("lux9 restore travel/oslo/1; grep 1 travel/oslo/1"));
    assert.equal(await sh("ls travel/oslo"), "3\n");
    await sh("lux9 restore travel");
    assert.equal(await sh("ls travel; cat travel/oslo/*"), "oslo\nsent\n1\n2\n3\n");
    await sh(
      "echo bad > travel/oslo/3; echo new > travel/oslo/4; lux9 restore travel/oslo trip --exact --yes",
    );
    assert.equal(await sh("cat travel/oslo/*; test ! -e trips"), "1\n2\n3\nletter\n");
    assert.match(
      await sh("lux9 volume purge /data/p/travel --yes"),
      /former path: run .* \/data\/p\/trips\n/,
    );
  });

  await t.step("a folder comes back whole after a removal of more changes than history lists", async () => {
    await sh("mkdir ../many; (cd ../many; touch $(seq 320)); lux9 put -r ../many /data/many");
    for (let i = 1; i <= 320; i++) {
      // Asking for versions waits for the index, so each removal gets a record of its own.
      await versionsOf(tree, `/data/many/${i}`);
      await tree.remove(`/data/many/${i}`);
    }
    await tree.remove("/data/many");
    await sh("lux9 restore /data/many");
    assert.equal((await Array.fromAsync(tree.list("/data/many"))).length, 320);
  });

  await t.step("the advice after a restore that removes many files completes it", async () => {
    await sh(
      "mkdir ../hit; cd ../hit; echo good > a; lux9 folder add . /data/hit; lux9 snapshot create data clean",
    );
    await sh("cd ../hit; for i in $(seq 30); do echo $i > $i.locked; done");
    const output = await sh("lux9 restore ../hit clean --exact --yes", 1);
    await sh(/lux9 folder \w+ \S+/.exec(output)![0]);
    assert.equal(await sh("ls ../hit"), "a\n");
  });

  await t.step("a purge reaches the search index", async () => {
    await sh("echo zebrasecret | lux9 put - /data/secret; lux9 search zebrasecret; lux9 rm /data/secret");
    await sh("lux9 volume purge /data/secret --yes");
    await sh("grep -rl zebrasecret ../home", 1);
  });

  await t.step("a purge fails while a snapshot has the removed file", async () => {
    await sh("echo key | lux9 put - /data/key; lux9 snapshot create data keyed; lux9 rm /data/key");
    assert.match(await sh("lux9 volume purge /data/key --yes", 1), /snapshot rm data keyed.*NOT erased/s);
    await sh("lux9 volume purge /data/key --yes --json", 1);
    await sh("lux9 snapshot rm data keyed; lux9 volume purge /data/key --yes");
  });

  await t.step("an unknown time gets examples", async () => {
    assert.match(await sh("lux9 restore a 'last week'", 1), /no snapshot.*"3 days ago"/);
  });

  await t.step("status notices that a vault's disk is back", async () => {
    await sh("lux9 vault add data ../usb; lux9 status --wait; mv ../usb ../unplugged");
    assert.match(await sh("lux9 status --short"), /usb was deleted or moved/);
    assert.match(await sh("mv ../unplugged ../usb; lux9 status --wait"), /usb: backed up/);
  });

  await t.step("an error has its reason or a next step", async () => {
    assert.match(await sh("lux9 mkdir /snap/data/first/new", 1), /\(EROFS\)\n {4}\S/);
    assert.match(await sh("lux9 stat /x/feed/data/p/a", 1), /name of a translator/);
    assert.equal(
      await sh("lux9 cat /data/no/a", 1),
      "lux9: /data/no/a: No such file or directory: see lux9 ls /data\n",
    );
    assert.match(await sh("lux9 put a /data/no/a", 1), /no folder \/data\/no: create it/);
    assert.match(await sh("lux9 history .", 1), /is a folder.*lux9 restore \/data\/p --dry-run/);
    assert.match(await sh("lux9 mkdir /new", 1), /root of the tree.*lux9 volume ls/);
    assert.match(await sh("lux9 folder pause .; lux9 restore a", 1), /Nothing was restored.*folder resume/);
  });
});
