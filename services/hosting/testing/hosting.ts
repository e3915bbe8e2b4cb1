import { ask } from "../../../faces/client/control/order.ts";
import { type LiveNode, liveNode } from "../../testing/live_node.ts";

export interface HostingNode extends LiveNode {
  /** Writes a line to /servers.ctl. Objects go as JSON. */
  order(...words: (string | object | null)[]): Promise<ReturnType<typeof JSON.parse>>;
  /** Writes a file below the home, and returns its path. */
  source(name: string, text: string): string;
  status(name: string): Promise<ReturnType<typeof JSON.parse>>;
}

/** A node in this process, with helpers for its servers. */
export async function hostingNode(yaml = ""): Promise<HostingNode> {
  const node = await liveNode(yaml);
  return {
    ...node,
    async order(...words) {
      const line = words.map((word) => typeof word === "string" ? word : JSON.stringify(word));
      return JSON.parse(await ask(node.client, line, "/servers.ctl"));
    },
    source(name, text) {
      Deno.writeTextFileSync(`${node.home}/${name}`, text, { mode: 0o755 });
      return `${node.home}/${name}`;
    },
    status: (name) => node.json(`/proc/${name}/status.json`),
  };
}

/** False also for a process that has died and was not reaped yet. */
export function isAlive(pid: number): boolean {
  try {
    return !/\) Z /.test(Deno.readTextFileSync(`/proc/${pid}/stat`));
  } catch {
    return false;
  }
}
