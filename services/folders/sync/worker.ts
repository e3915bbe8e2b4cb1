/** The Worker that syncs a node's local folders, or those on one share. It does their disk work, and reaches the tree through the main isolate. */
import { type CallChannel, type CallMessage, supervised } from "../../../lib/supervisor/mod.ts";
import type { WorkerScope } from "../../../os/mod.ts";
import { folderChannel, THIN_TARGET } from "./folder_channel.ts";
import { Watches } from "./disk/watches.ts";
import { FolderSync, type SyncOptions } from "./engine/folder_sync.ts";
import type { MainCalls } from "./folder_runner.ts";
import type { TreeCalls } from "./tree/tree_side.ts";
import type { ThinSide } from "./tree/thin_side.ts";

supervised();

const scope = self as unknown as WorkerScope<CallMessage, CallMessage>;
const syncs = new Map<string, FolderSync>();
const watches = new Watches();

const worker = {
  ready(): void {},
  start(options: SyncOptions): void {
    const { name } = options;
    const onError = (error: string | undefined) => void main.troubled(name, error).catch(() => {});
    const onReport = () => void main.reportChanged(name).catch(() => {});
    const thin = calls.remote<ThinSide>(name + THIN_TARGET);
    syncs.set(
      name,
      new FolderSync(options, calls.remote<TreeCalls>(name), thin, watches, onError, onReport),
    );
  },
  async stop(name: string): Promise<void> {
    const sync = syncs.get(name);
    syncs.delete(name);
    await sync?.stop();
  },
  async close(): Promise<void> {
    await Promise.all([...syncs.keys()].map(worker.stop));
    await watches.close();
  },
};

export type WorkerCalls = typeof worker;

const calls: CallChannel = folderChannel(
  (message, transfer) => scope.postMessage(message, transfer),
  (name) => name === "" ? worker : syncs.get(name),
);
const main = calls.remote<MainCalls>();
scope.onmessage = ({ data }) => calls.receive(data);
