/**
 * A mount that answers listings and missing names by itself must still see each change of another client as soon as that client
 * has its answer. A proxy holds the invalidations back, so that only the serial can tell the mount that it is behind.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { isDeepStrictEqual } from "node:util";
import { Tree } from "../../../9p/mod.ts";
import { MESSAGES } from "../../../9p/wire/messages.ts";
import { pause } from "../../../lib/async/pause.ts";
import { ignoreErrno, LAUNCHER, statIfThere } from "../../../os/mod.ts";
import { Random } from "../../judge/random.ts";
import { IS_SHORT } from "../../support/form.ts";
import { seeds } from "../../support/seeds.ts";
import { eventually } from "../../support/slowness.ts";
import { mustRun } from "../command.ts";
import { interopTest } from "../interop_test_case.ts";
import { replyProxy } from "./reply_proxy.ts";
import { mountOwn, Rig, rigMissing, sh } from "./rig.ts";

const STEPS = 120;
const DELAY_MS = 15;
const DIRECTORIES = ["", "/a", "/b", "/a/c", "/b/c"];
const NAMES = ["x", "y", "z"];

const listing = (path) =>
  ignoreErrno(["ENOENT"], Array.fromAsync(Deno.readDir(path), ({ name }) => name)).then((names) =>
    names?.sort()
  );
const textOf = (path) => ignoreErrno(["ENOENT"], Deno.readTextFile(path));

/** The same operations for a folder of the machine, which may be the mount, and for a client of the node. */
function inFolder(top) {
  return {
    write: (path, text) => Deno.writeTextFile(top + path, text),
    mkdir: (path) => Deno.mkdir(top + path),
    remove: (path) => Deno.remove(top + path),
    rename: (path, to) => Deno.rename(top + path, top + to),
    link: (path, to) => Deno.link(top + path, top + to),
  };
}

function inTree(tree, top) {
  return {
    write: (path, text) => tree.writeFile(top + path, text),
    mkdir: (path) => tree.mkdir(top + path),
    remove: (path) => tree.remove(top + path),
    rename: (path, to) => tree.rename(top + path, top + to),
    link: (path, to) => tree.link(top + path, top + to),
  };
}

function randomChange(random, step) {
  const file = () => `${random.pick(DIRECTORIES)}/${random.pick(NAMES)}`;
  const directory = () => random.pick(DIRECTORIES.slice(1));
  const atDepth = random.pick([["/a", "/b"], ["/b", "/a"], ["/a/c", "/b/c"], ["/b/c", "/a/c"]]);
  return random.pick([
    ["write", file(), `text ${step}`.repeat(1 + random.below(3))],
    ["write", file(), `text ${step}`],
    ["mkdir", directory()],
    ["mkdir", directory()],
    ["remove", file()],
    ["remove", directory()],
    ["rename", file(), file()],
    ["rename", ...atDepth],
    ["link", file(), file()],
  ]);
}

/**
 * The names that the kernel may follow until the invalidation of this change arrives. It resolves a path by itself, and an open does
 * not say by which name it came. So this concerns directories, and files that the mount may know by another name too.
 */
function laggingNames(disk, verb, paths) {
  if (verb !== "rename" && verb !== "remove") return [];
  return paths.filter((path, i) => {
    const info = statIfThere(disk + path);
    return info && (info.isDirectory || info.nlink > 1 || verb === "rename" && i === 0);
  });
}

/** `disk` is the model. It gets each change first, and decides whether that is possible. */
async function play(seed, { disk, mounted, clients }) {
  const random = new Random(seed);
  const log = [];
  for (let step = 0; step < STEPS; step++) {
    const [verb, ...args] = randomChange(random, step);
    const mayLag = laggingNames(disk, verb, args);
    if (!await inFolder(disk)[verb](...args).then(() => true, () => false)) continue;
    const who = random.pick(["other", "other", "mount"]);
    log.push(`${who} ${verb} ${args.join(" ")}`);
    await clients[who][verb](...args).catch((cause) => {
      throw new Error(`seed ${seed} failed at the end of\n${log.slice(-8).join("\n")}`, { cause });
    });
    const about = (path) => `seed ${seed}: ${path} after\n${log.slice(-8).join("\n")}`;
    const isRight = async (path, read) =>
      isDeepStrictEqual(await read(mounted + path), await read(disk + path));
    const looks = DIRECTORIES.flatMap((
      dir,
    ) => [[dir, listing], ...NAMES.map((name) => [`${dir}/${name}`, textOf])]);
    const oldNames = who === "other" ? mayLag : [];
    const isLate = ([path]) => oldNames.some((name) => `${path}/`.startsWith(`${name}/`));
    // The first looks come before the invalidation, and later ones when the mount is current again.
    const first = random.below(looks.length);
    for (
      const [path, read] of [...looks.slice(first), ...looks.slice(0, first)].filter((look) => !isLate(look))
    ) {
      assert.deepEqual(await read(mounted + path), await read(disk + path), about(path));
    }
    for (const look of looks.filter(isLate)) await eventually(() => isRight(...look), about(look[0]));
    if (random.below(2) === 0) await pause(2 * DELAY_MS);
  }
}

interopTest("fuse: a second client", rigMissing(), async (t) => {
  await using rig = await Rig.start();
  let replies = [];
  await using proxy = replyProxy(`${rig.home}/run/9p`, (frame) => {
    replies.push(frame[4]);
    if (frame[4] === MESSAGES.Rread.type && /\{("dir"|"file"|\}\n)/.test(frame.toString("latin1", 11))) {
      return pause(DELAY_MS);
    }
  });
  await once(proxy.listen(`${rig.folder}/proxy`), "listening");
  await using mount = await mountOwn(`unix!${rig.folder}/proxy`, []);
  const inMount = (script) => sh(`cd "$1"; ${script}`, mount.directory);
  await using other = await Tree.dial(rig.address);

  /** Waits until the mount answers for the directory without the node. */
  const untilAnswered = (dir) =>
    eventually(async () => {
      await listing(mount.directory + dir);
      replies = [];
      await listing(mount.directory + dir);
      assert.equal(await textOf(`${mount.directory}${dir}/${crypto.randomUUID()}`), undefined);
      return replies.length === 0;
    }, `the mount answers for ${dir} by itself`);

  await t.step(
    "listings and missing names of a directory that others have made need no round trip",
    async () => {
      for (const dir of ["/volume/theirs", "/mem/theirs"]) {
        await other.mkdir(dir);
        await other.writeFile(`${dir}/f`, "text");
        await untilAnswered(dir);
        await other.writeFile(`${dir}/new`, "new");
        assert.equal(await textOf(`${mount.directory}${dir}/new`), "new");
        await untilAnswered(dir);
        await other.writeFile(`${dir}/newer`, "");
        assert.deepEqual(await listing(mount.directory + dir), ["f", "new", "newer"]);
      }
    },
  );

  await t.step("a small file comes with its first open", async () => {
    await other.writeFile("/volume/theirs/small", "small");
    await eventually(async () => {
      const name = crypto.randomUUID();
      await other.writeFile(`/volume/theirs/${name}`, "small");
      await pause(4 * DELAY_MS);
      using _file = await Deno.open(`${mount.directory}/volume/theirs/${name}`);
      const resident = await mustRun("fincore", ["-nbo", "RES", `${mount.directory}/volume/theirs/${name}`]);
      return Number(resident) > 0;
    });
  });

  await t.step("mkdir works in a directory that another client has just made or moved", async () => {
    for (let i = 0; i < 5; i++) {
      await other.mkdir(`/volume/made${i}`);
      await Deno.mkdir(`${mount.directory}/volume/made${i}/first`);
      // The kernel would forget a directory that is not in use.
      using _inUse = await Deno.open(`${mount.directory}/volume/made${i}`);
      await other.rename(`/volume/made${i}`, `/volume/moved${i}`);
      await pause(4 * DELAY_MS);
      await inMount(`mkdir volume/moved${i}/second && ln -s second volume/moved${i}/link`);
    }
  });

  if (IS_SHORT) return;

  for (const top of ["/volume", "/mem"]) {
    await t.step(`random changes in ${top} show at once`, async () => {
      for (const seed of seeds(2, 20)) {
        const disk = await Deno.makeTempDir({ dir: rig.folder });
        const path = `${top}/seed${seed}`;
        await other.mkdir(path);
        const mounted = mount.directory + path;
        await play(seed, {
          disk,
          mounted,
          clients: { mount: inFolder(mounted), other: inTree(other, path) },
        });
      }
    });
  }

  await t.step("a recipe's output is found, whoever makes the recipe", async () => {
    await other.mkdir("/volume/recipes");
    await other.writeFile("/volume/recipes/in.txt", "a b\n");
    await untilAnswered("/volume/recipes");
    await other.writeFile("/volume/recipes/theirs.fn", "from: in.txt\npipe: wc\n");
    await inMount("printf 'from: in.txt\\npipe: wc\\n' >volume/recipes/own.fn");
    await pause(4 * DELAY_MS);
    await eventually(async () =>
      await inMount("cd volume/recipes; test -e theirs -a -e own && echo yes || :") === "yes"
    );
  });

  await t.step("a change through a bind shows at once", async () => {
    await other.mkdir("/volume/twice");
    await rig.lux9("bind", "/volume/twice", "/again");
    await untilAnswered("/volume/twice");
    assert.equal(await inMount("touch again/f; test -e volume/twice/f; ls volume/twice"), "f");
  });

  await t.step("files from another replica and from a snapshot show when their command ends", async () => {
    const stick = `${rig.folder}/stick`;
    const onStick = (...args) => mustRun(LAUNCHER, ["--home", stick, ...args]);
    await other.mkdir("/volume/replicated");
    await onStick("volume", "clone", rig.home, "test");
    await Deno.writeTextFile(`${stick}/lux9.yaml`, "mounts: [{at: /volume, volume: test}]");
    await onStick("up", "--detach");
    try {
      await Deno.writeTextFile(`${rig.folder}/sent`, "sent");
      await onStick("put", `${rig.folder}/sent`, "/volume/replicated/sent");
      await untilAnswered("/volume/replicated");
      await onStick("sync", rig.home);
      assert.equal(await textOf(`${mount.directory}/volume/replicated/sent`), "sent");
    } finally {
      await onStick("down");
    }
    await rig.lux9("snapshot", "create", "test", "before");
    await inMount("rm volume/replicated/sent");
    await untilAnswered("/volume/replicated");
    await rig.lux9("snapshot", "restore", "test", "before", "/replicated/sent");
    assert.equal(await textOf(`${mount.directory}/volume/replicated/sent`), "sent");
  });

  await t.step("a node that was killed vouches for nothing, although its connection seems open", async () => {
    await other.mkdir("/volume/restart");
    await untilAnswered("/volume/restart");
    Deno.kill(mount.pid, "SIGSTOP");
    let reading;
    try {
      await rig.crash();
      await using next = await Tree.dial(rig.address);
      await next.writeFile("/volume/restart/new", "new");
      reading = textOf(`${mount.directory}/volume/restart/new`);
      await pause(100);
    } finally {
      Deno.kill(mount.pid, "SIGCONT");
    }
    assert.equal(await reading, "new");
  });
});
