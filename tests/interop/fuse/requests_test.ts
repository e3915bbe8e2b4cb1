/** What a mount asks its node. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { MESSAGES, type RName } from "../../../9p/wire/messages.ts";
import { interopTest } from "../interop_test_case.ts";
import { replyProxy } from "./reply_proxy.ts";
import { mountOwn, Rig, rigMissing, sh } from "./rig.ts";
import { LAUNCHER } from "../../../os/mod.ts";
import { slow } from "../../support/form.ts";
import { eventually } from "../../support/slowness.ts";

interopTest("fuse: requests to the node", rigMissing(), async (t) => {
  await using rig = await Rig.start([{ at: "/durable", volume: "durable", durable: "clunk" }]);
  let types: number[] = [];
  await using proxy = replyProxy(`${rig.home}/run/9p`, (frame) => types.push(frame[4]));
  await once(proxy.listen(`${rig.folder}/proxy`), "listening");
  await using mount = await mountOwn(`unix!${rig.folder}/proxy`, []);
  const inMount = (script: string) => sh(`cd "$1"; ${script}`, mount.directory);
  const count = async (reply: RName, script: string) => {
    types = [];
    await inMount(script);
    return types.filter((type) => type === MESSAGES[reply].type).length;
  };

  await t.step("close waits for the disk with durable: clunk, and only there", async () => {
    assert.equal(await count("Rfsync", "echo text >durable/f"), 1);
    assert.equal(await count("Rfsync", "echo text >volume/f; cat durable/f"), 0);
  });

  await t.step({
    name: "a write is synced where the descriptor or the call asks for it",
    ignore: rigMissing("python3") !== undefined,
    async fn() {
      const write = (opening: string, writing: string) =>
        count(
          "Rfsync",
          `python3 -c 'from os import *; pwritev(open("volume/f", O_WRONLY | ${opening}), [b"x"], 0, ${writing})'`,
        );
      const counts = [
        await write("0", "0"),
        await write("O_SYNC", "0"),
        await write("O_APPEND", "RWF_DSYNC"),
      ];
      assert.deepEqual(counts, [0, 1, 1]);
    },
  });

  await t.step("a listing is asked for once, and again when it has changed", async () => {
    await eventually(async () => await count("Rreaddir", "ls volume") === 0, "the listing is cached");
    await rig.lux9("mkdir", "/volume/g");
    assert.equal(await inMount("ls volume"), "f\ng");
  });

  await t.step(
    "files of a host folder are not asked for again until another program changes them",
    async () => {
      const stat = "stat -c %s 1 2 3 4 5 6 7 8";
      await sh('cd "$1"; mkdir d; cd d; touch 1 2 3 4 5 6 7 8', rig.hostFolder);
      await inMount(`cd host/d; ls; ${stat}; sleep 1.2`);
      // The way there is asked for: the folder's path may lead elsewhere by now.
      assert.ok(await count("Rgetattr", `cd host/d; ${stat}`) < 8);
      await sh('cd "$1/d"; echo more >>1; rm 2; echo replaced >new; mv new 3', rig.hostFolder);
      const began = performance.now();
      const shows = async () => await inMount("cd host/d; stat -c %s 1 2 3 2>/dev/null || true") === "5\n9";
      await eventually(shows, "the changes show");
      assert.ok(performance.now() - began < 50_000, "before the lease ends");
    },
  );

  await t.step({
    name: "names in a new directory are not looked up, yet a file that another client adds is found at once",
    ignore: rigMissing("python3") !== undefined,
    async fn() {
      await using other = await rig.mount();
      const python = (text: string) => `python3 -c 'from os import *\n${text}'`;
      const probe = python(
        'mkdir("volume/new")\nfor i in range(20): assert not path.exists(f"volume/new/{i}")\nrmdir("volume/new")',
      );
      // The mount answers for 100 ms only, which a loaded machine can miss.
      await eventually(async () => await count("Rlerror", probe) < 10, "the mount answers by itself");
      for (const [here, there] of [["volume/g", `${other.directory}/volume/g`], ["host", rig.hostFolder]]) {
        await inMount(python(`for i in range(50):
          mkdir(f"${here}/n{i}")
          assert not path.exists(f"${here}/n{i}/f") and not path.exists(f"${here}/n{i}/f")
          mkdir(f"${there}/n{i}/f")
          stat(f"${here}/n{i}/f")`));
      }
    },
  });

  await slow(t.step)("commands take paths inside a mount, and ask the node that is mounted", async () => {
    await using part = await rig.mount("--aname", "/volume");
    const lux9 = (folder: string, words: string) =>
      sh(`cd "$2"; "$1" ${words} 2>&1 || echo failed`, LAUNCHER, folder);
    assert.equal(
      await lux9(`${part.directory}/g`, "explain ../f"),
      "/volume/f: a stored file, not a computed one",
    );
    assert.match(await lux9("/", `why ${mount.directory}/volume/g/gone`), /ENOENT .* \/volume\/g\/gone/);
    assert.match(await lux9(mount.directory, "history --json ./volume/f"), /"version"/);
    assert.match(await lux9(part.directory, "stat f"), /^path +\/volume\/f$/m);
    // It is a path of the tree too.
    assert.equal(await lux9(part.directory, `cat --home ${rig.home} durable/f`), "text");
    assert.match(await lux9("/", `unmount --home ${rig.home} ${part.directory}`), /use lux9 umount /);
  });

  await slow(t.step)("requests behind a failed walk leave no errors of their own", async () => {
    await inMount("test ! -e host/absent");
    const errors = await rig.lux9("cat", "/log/errors");
    assert.match(errors, /absent/);
    assert.doesNotMatch(errors, /EBADF/);
  });

  await t.step(
    "behind an import, where replies overtake each other, attributes are from after the change",
    async () => {
      await rig.lux9("import", rig.address, "/self");
      const links =
        "mkdir d; cd d; for i in 1 2 3; do mkdir $i; stat -c %h .; done; rmdir 1; stat -c %h .; echo new >f; cat f";
      assert.equal(await inMount(`cd self/volume; ${links}`), "3\n4\n5\n4\nnew");
    },
  );

  await slow(t.step)({
    name: "below /n, a listing brings the names of extended attributes, and a change drops them",
    ignore: rigMissing("python3") !== undefined,
    async fn() {
      await rig.lux9("import", rig.address, "/n/self");
      let round = 0;
      const listed = (
        code: string,
      ) => `mkdir volume/far${++round}; (cd volume/far${round}; touch $(seq 10)); cd n/self/volume/far${round}
python3 -c 'from os import *; names = listdir(); ${code}'`;
      const probes = () => count("Rxattrwalk", listed("[listxattr(name) for name in names * 10]"));
      await eventually(async () => await probes() < 50, "the names are asked for once");
      assert.equal(await inMount(listed('setxattr("1", "user.a", b"1"); print(*listxattr("1"))')), "user.a");
    },
  });
});
