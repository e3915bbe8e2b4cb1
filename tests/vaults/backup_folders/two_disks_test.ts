import assert from "node:assert/strict";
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
    sh(`cp -a ${lost.usb} older; cp -a older older2; mkdir kept; cp -a docs kept`);
    const newer = { thesis: "week2" };

    await t.step("vault add continues a folder that was removed, with its exclusions", async () => {
      await lost.on("folder", "rm", `${top}/docs`);
      sh("echo week2 >docs/thesis; rm docs/gone");
      await lost.on("vault", "add", `${top}/docs`, lost.usb);
      assert.deepEqual(await latest(lost, "docs"), newer);
      await lost.on("status", "--check");
      sh(`cp -a ${lost.usb} newer; cp -a newer newer2`);
    });

    await t.step("a folder that was filled from the older disk gets the later changes", async () => {
      await using heir = await startNode();
      await heir.on("vault", "restore", `${top}/older`, ...key);
      await heir.on("folder", "add", `${top}/filled`, "/vol/docs");
      await takeOver(heir, "filled", "older");
      assert.match(await takeOver(heir, "filled", "newer"), /later changes, which are now in the volume/);
      await heir.on("folder", "scan", `${top}/filled`);
      assert.deepEqual(textsIn(`${top}/filled`), newer);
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
