import { existsSync } from "node:fs";
import { escapeJson, escapeText } from "../../9p/mod.ts";
import { quoteWord } from "../../servers/ctl/mod.ts";
import type { Service, ServiceContext } from "./service.ts";
import type { VolumeService } from "./volumes.ts";

/** `/status`: the process, its listeners, what it holds, and whether its disk is full. */
export function status(node: ServiceContext, { volumes }: VolumeService): Service {
  async function now(): Promise<Record<string, unknown>> {
    const { DISK_FULL, roomAt } = await import("../../state/disk/mod.ts");
    const isFull = volumes.isAnyFull || existsSync(node.home) && roomAt(node.home).free === 0;
    return { ...node.status(), ...isFull && { disk: DISK_FULL } };
  }
  return {
    files: {
      status: { text: async () => statusText(await now()) },
      "status.json": { text: async () => jsonText(await now()) },
    },
  };
}

/** One line for each value, `KEY VALUE`. */
export function statusText(status: Record<string, unknown>): string {
  return Object.entries(status).map(([key, value]) =>
    `${key} ${typeof value === "string" ? escapeText(quoteWord(value)) : escapeJson(value)}\n`
  ).join("");
}

export function jsonText(value: unknown): string {
  return `${escapeJson(value, 2)}\n`;
}
