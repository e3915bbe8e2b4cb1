/** Replacing a paper key shuts a stolen machine out of the vault. */
import assert from "node:assert/strict";
import { cpSync, readdirSync, rmSync } from "node:fs";
import { IS_SHORT } from "../support/form.ts";
import { lux9 } from "../support/lux9_command.ts";
import { startNode } from "./vault_node.ts";

Deno.test("a paper key that is replaced with --key", async (t) => {
  await using laptop = await startNode();
  await using server = await startNode();
  const { usb, key: oldKey } = laptop;
  async function add(...words: string[]): Promise<string> {
    const { code, err } = await lux9("vault", "add", "saved", ...words, "--home", server.home);
    assert.equal(code, 0, err);
    return err;
  }
  await laptop.write("/data/note", "before the theft");
  await laptop.on("vault", "add", "data", usb, ...oldKey);
  await laptop.on("vault", "rm", "data", usb);
  cpSync(usb, `${usb}-copy`, { recursive: true });
  await server.on("vault", "restore", usb, "--as", "saved", ...oldKey);
  await add(usb, ...oldKey);

  await t.step("needs --new-key", async () => {
    await server.fails(/not the paper key of saved.*--new-key/, "vault", "add", "saved", usb, ...server.key);
    await server.on("vault", "history", usb, ...oldKey);
  });

  if (IS_SHORT) return;

  await t.step("shuts the former readers out", async () => {
    const warnings = await add(usb, ...server.key, "--new-key");
    await laptop.fails(/not sealed for this node/, "vault", "add", "data", usb);
    assert.match(warnings, /other machines.*can no longer open/);
  });

  await t.step("is used again only with a warning, and not for new vaults", async () => {
    assert.match(await add(`${usb}-copy`, ...oldKey), /was replaced.*lux9 vault add saved .* --key -/);
    await add(server.usb);
    await server.on("vault", "history", server.usb, ...server.key);
    assert.doesNotMatch(await add(`${usb}-copy`, ...server.key, "--new-key"), /was replaced/);
  });

  await t.step("gets advice that ends the warning, also when both keys have been replaced", async () => {
    await add(usb, ...oldKey, "--new-key");
    assert.match(await add(usb, ...server.key, "--new-key"), /was replaced.*--new-key/);
    assert.doesNotMatch(await add(usb, "--new-key"), /was replaced/);
  });

  await t.step("needs --new-key also while the vault has lost its heads", async () => {
    for (const name of readdirSync(usb)) rmSync(`${usb}/${name}`, { recursive: true });
    await server.fails(/not the paper key of saved/, "vault", "add", "saved", usb, ...oldKey);
  });
});
