import assert from "node:assert/strict";
import { IS_SHORT } from "../../support/form.ts";
import { inFolder, lux9 } from "../../support/lux9_command.ts";
import { startNode, type VaultNode } from "../vault_node.ts";
import { latest, shellIn, textsIn } from "./files.ts";

Deno.test("a takeover of two disks, the older one first", (t) =>
  inFolder(async (top) => {
    const sh = shellIn(top);
    await using lost = await startNode();
    const { key } = lost;
    /** Returns the warnings. */
    async function takeOver({ home }: VaultNode, folder: string, vault: string): Promise<string> {
      const words = ["vault", "add", `${top}/${folder}`, `${top}/${vault}`, ...key, "--take-over"];
      const { code, err } = await lux9(...words, "--home", home);
      assert.equal(code, 0, err);
      return err;
    }
    sh("mkdir docs; echo week1 >docs/thesis; echo x >docs/gone; echo secret >docs/private");
    await lost.on("vault", "add", `${top}/docs`, lost.usb, ...key, "--exclude", "private");
    sh(`cp -a ${lost.usb} older; cp -a older older2; cp -a older older3; mkdir kept; cp -a docs kept`);
    const newer = { thesis: "week2" };

    await t.step("vault add continues a folder that was removed, with its exclusions", async () => {
      await lost.on("folder", "rm", `${top}/docs`);
      sh("echo week2 >docs/thesis; rm docs/gone");
      await lost.on("vault", "add", `${top}/docs`, lost.usb, "--exclude", "*.key");
      assert.deepEqual(await latest(lost, "docs"), newer);
      await lost.on("status", "--check");
      sh(`cp -a ${lost.usb} newer; cp -a newer newer2; cp -a newer newer3`);
    });

    if (IS_SHORT) return;

    await t.step("a folder that was filled from the older disk gets the later changes", async () => {
      await using heir = await startNode();
      await heir.on("vault", "restore", `${top}/older`, ...key);
      await heir.on("folder", "add", `${top}/filled`, "/vol/docs");
      sh("echo secret >filled/private");
      await heir.on("folder", "scan", `${top}/filled`);
      await heir.fails(/No such file/i, "cat", "/vol/docs/private");
      sh("rm filled/private");
      await takeOver(heir, "filled", "older");
      assert.match(await takeOver(heir, "filled", "newer"), /later changes, which are now in the volume/);
      await heir.on("folder", "scan", `${top}/filled`);
      assert.deepEqual(textsIn(`${top}/filled`), newer);
    });

    await t.step("so does a fresh home after a revert, which also gets the later exclusions", async () => {
      await using heir = await startNode();
      sh("mkdir fresh; echo installer >fresh/.profile; echo secret >fresh/early.key");
      await heir.on("vault", "restore", `${top}/older3`, ...key);
      await heir.fails(/lacks 2 of the backup's files/, "folder", "add", `${top}/fresh`, "/vol/docs");
      await heir.on("folder", "revert", `${top}/fresh`);
      await takeOver(heir, "fresh", "older3");
      assert.match(await takeOver(heir, "fresh", "newer3"), /lux9 volume purge \/vol\/docs\/early\.key/);
      sh("echo secret >fresh/late.key");
      await heir.on("folder", "scan", `${top}/fresh`);
      assert.equal(textsIn(`${top}/fresh`).thesis, newer.thesis);
      await heir.fails(/No such file/i, "cat", "/vol/docs/late.key");
    });

    await t.step("a folder that has survived stays as it is, and the later changes are named", async () => {
      await using heir = await startNode();
      const before = textsIn(`${top}/kept/docs`);
      assert.doesNotMatch(await takeOver(heir, "kept/docs", "older2"), /later changes/);
      const warnings = await takeOver(heir, "kept/docs", "newer2");
      const [, command] = warnings.match(/later changes, from .* lux9 (vault restore .*) --to /)!;
      await heir.on(...command.replace("--key -", key.join(" ")).split(" "), "--to", `${top}/later`);
      assert.deepEqual(textsIn(`${top}/later`), newer);
      await heir.on("folder", "scan", `${top}/kept/docs`);
      assert.deepEqual(textsIn(`${top}/kept/docs`), before);
    });
  }));
