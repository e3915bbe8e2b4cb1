import assert from "node:assert/strict";
import { type FileServer, Tree } from "../../../9p/mod.ts";
import { mem } from "../../../9p/memory/mod.ts";
import { serveHere } from "../../support/in_process.ts";
import { interopTest } from "../interop_test_case.ts";
import { Rig, rigMissing } from "./rig.ts";

const REFUSED = { code: "EPERM" };

interopTest(
  "fuse: a mount reads back its own links, unless they lead to private files",
  rigMissing(),
  async (t) => {
    await using far = await serveHere({ wrap: () => mem({}) as FileServer });
    await using theirs = await Tree.dial(far.socket);
    await using rig = await Rig.start([{ at: "/far", import: far.socket }]);
    await using mount = await rig.mount();
    await using tree = await Tree.dial({ net: "unix", path: `${rig.home}/run/9p` });
    const app = `${mount.directory}/far/app`;
    const beside = mount.directory.replace(/\/[^/]+$/, "");
    await Deno.mkdir(app);
    await Deno.chmod(beside, 0o755);
    await Deno.mkdir(`${beside}/closed`, { mode: 0o700 });
    for (const path of [`${beside}/open`, `${beside}/.profile`, `${beside}/closed/key`, `${app}/file`]) {
      await Deno.writeTextFile(path, "text");
      await Deno.chmod(path, 0o644);
    }
    await Deno.writeTextFile(`${mount.directory}/mem/note`, "private");

    await t.step("to /dev/null, to nothing, to a public file, and back into the place", async () => {
      const links = {
        alias: "masked",
        masked: "/dev/null",
        absent: "../../../shared/config.json",
        later: "../../../later",
        open: "../../../open",
        back: "../../far/app/file",
      };
      for (const [name, text] of Object.entries(links)) await Deno.symlink(text, `${app}/${name}`);
      for (const [name, text] of Object.entries(links)) {
        assert.equal(await Deno.readLink(`${app}/${name}`), text);
      }
      await Deno.rename(`${app}/masked`, `${app}/renamed`);
      assert.equal(await Deno.readTextFile(`${app}/renamed`), "");
    });

    await t.step("not to private files of the machine or the tree, nor to new ones among them", async () => {
      const outside = ["closed/key", "closed/new", ".profile", ".new", "", "none/../closed/key"];
      const texts = [
        ...outside.map((path) => `../../../${path}`),
        "../../mem/note",
        "../../mem/new",
        "/dev/zero",
      ];
      for (const [i, text] of texts.entries()) {
        await Deno.symlink(text, `${app}/refused${i}`);
        await assert.rejects(Deno.readLink(`${app}/refused${i}`), REFUSED, text);
      }
      await Deno.writeTextFile(`${beside}/later`, "private", { mode: 0o600 });
      await assert.rejects(Deno.readLink(`${app}/later`), REFUSED);
    });

    await t.step("links of others and of commands stay refused, and commands follow no more", async () => {
      await theirs.symlink("../../../open", "/app/theirs");
      await theirs.rename("/app/absent", "/app/moved");
      await tree.symlink("../../../open", "/far/app/put");
      for (const name of ["theirs", "moved", "put"]) {
        await assert.rejects(Deno.readLink(`${app}/${name}`), REFUSED, name);
      }
      for (const name of ["open", "back"]) {
        await assert.rejects(tree.readText(`/far/app/${name}`), REFUSED, name);
      }
    });
  },
);
