/** Test helper: a node in this process, driven by the jobs that the commands run. */
import { liveNode } from "../../../testing/live_node.ts";
import { readOverview } from "../../../overview/read_overview.ts";
import { newPaperKey } from "../../../vaults/format/mod.ts";
import type { FrontEnd } from "../../front_end.ts";
import { backUp, type BackupOptions } from "../back_up.ts";
import { checkVault } from "../check_vault.ts";
import { askVaults, vaultArgument } from "../client.ts";

/** A script, or with `answer` a user at a terminal. `lines` has all that the job has said or asked. */
export function frontEnd(answer?: boolean): FrontEnd & { lines: string[] } {
  const lines: string[] = [];
  const say = (line: string) => void lines.push(line);
  return {
    lines,
    print: say,
    note: say,
    warn: say,
    showsProgress: false,
    progress: { begin() {}, tell() {}, end() {} },
    canAsk: answer !== undefined,
    saysYes: (question) => (say(question), answer!),
    interruptible: (_, work) => work(new AbortController().signal),
    commandWith: (...options) => options.join(" "),
  };
}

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
    add(what: string, options: BackupOptions & { vault?: string; settings?: object } = {}, ui = frontEnd()) {
      const { vault = usb, settings } = options;
      const backup = { what, name: vault, settings, given: paperKey, handOverKey: () => undefined };
      return backUp(ui, node.client, backup, options);
    },
    check: (volume: string, vault = usb) =>
      checkVault(frontEnd(), node.client, { volume, vault: vaultArgument(vault), paperKey }),
    /** The lines that fail `lux9 status --wait --check`. */
    async alarms(): Promise<string> {
      await askVaults(frontEnd(), node.client, { do: "sync", onlyLists: true });
      const { lines } = await readOverview(node.client);
      return lines.filter(({ level }) => level === "attention").map(({ text, command }) => `${text}: ${command}`)
        .join("\n").replaceAll(`${top}/`, "");
    },
    async [Symbol.asyncDispose]() {
      await node[Symbol.asyncDispose]();
      await Deno.remove(top, { recursive: true });
    },
  };
}
