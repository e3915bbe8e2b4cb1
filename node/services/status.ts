import { existsSync } from "node:fs";
import { escapeJson, escapeText } from "../../9p/mod.ts";
import { quoteWord } from "../../servers/ctl/mod.ts";
import { DISK_FULL, roomAt } from "../../state/disk/mod.ts";
import type { Service, ServiceContext } from "./service.ts";
import type { VolumeService } from "./volumes.ts";

/** `/status`: the process, its listeners, what it holds, and whether its disk is full. */
export function status(node: ServiceContext, { volumes }: VolumeService): Service {
  function now(): Record<string, unknown> {
    const isFull = volumes.isAnyFull || existsSync(node.home) && roomAt(node.home).free === 0;
    return { ...node.status(), ...isFull && { disk: DISK_FULL } };
  }
  return {
    files: {
      status: { text: () => statusText(now()) },
      "status.json": { text: () => jsonText(now()) },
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
