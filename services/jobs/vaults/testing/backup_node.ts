/** Test helper: a node in this process, driven by the jobs that the commands run. */
import { liveNode } from "../../../testing/live_node.ts";
import { readOverview } from "../../../overview/read_overview.ts";
import { newPaperKey } from "../../../vaults/format/mod.ts";
import { scriptedFrontEnd } from "../../testing/scripted_front_end.ts";
import { backUp, type BackupOptions } from "../back_up.ts";
import { checkVault } from "../check_vault.ts";
import { askVaults, vaultArgument } from "../client.ts";

/** `top` is a folder outside the node's home, and `usb` a vault in it. */
export async function backupNode() {
  const node = await liveNode();
  const top = await Deno.realPath(await Deno.makeTempDir({ prefix: "lux9-backup-" }));
  const usb = `${top}/usb`;
  const paperKey = await newPaperKey();
  return {
    ...node,
    top,
    usb,
    /** Writes files, by their paths below `top`. A path that ends with a slash is a directory. */
    make(files: Record<string, string>): void {
      for (const [path, text] of Object.entries(files)) {
        Deno.mkdirSync(`${top}/${path}`.replace(/[^/]*$/, ""), { recursive: true });
        if (!path.endsWith("/")) Deno.writeTextFileSync(`${top}/${path}`, text);
      }
    },
    add(
      what: string,
      options: BackupOptions & { vault?: string; settings?: object } = {},
      ui = scriptedFrontEnd(),
    ) {
      const { vault = usb, settings } = options;
      const backup = { what, name: vault, settings, given: paperKey, handOverKey: () => undefined };
      return backUp(ui, node.client, backup, options);
    },
    check: (volume: string, vault = usb) =>
      checkVault(scriptedFrontEnd(), node.client, { volume, vault: vaultArgument(vault), paperKey }),
    /** The lines that fail `lux9 status --wait --check`. */
    async alarms(): Promise<string> {
      await askVaults(scriptedFrontEnd(), node.client, { do: "sync", onlyLists: true });
      const { lines } = await readOverview(node.client);
      return lines.filter(({ level }) => level === "attention").map(({ text, command }) =>
        `${text}: ${command}`
      )
        .join("\n").replaceAll(`${top}/`, "");
    },
    async [Symbol.asyncDispose]() {
      await node[Symbol.asyncDispose]();
      await Deno.remove(top, { recursive: true });
    },
  };
}
