/** The isolate of a pool's Worker: runs what it is told to, one thing after the other. */
import { openLibrary } from "../../wasmtime/mod.ts";
import { reasonOf, type WorkerScope } from "../../../os/mod.ts";
import { WorkerControl } from "../protocol/control.ts";
import type { FromWorker, Outcome, ToWorker } from "../protocol/messages.ts";
import { Runner } from "./runner.ts";
import { withExtraRuns } from "./extra_runs.ts";

const scope = self as unknown as WorkerScope<ToWorker, FromWorker>;

/** Up to this size, copying is faster than transferring the buffer. */
const COPIED_BYTES_MAX = 16 * 1024;

let runner: Runner | undefined;

// Deno frees no callback of a dead Worker, and they hold the two descriptors of its event loop.
addEventListener("error", () => runner?.close());

scope.onmessage = ({ data }) => {
  switch (data.kind) {
    case "start": {
      const [plain, metered] = data.engines.map((address) => Deno.UnsafePointer.create(address)!);
      runner = new Runner(
        openLibrary(data.library),
        [plain, metered],
        new WorkerControl(data.control),
        (message) => scope.postMessage(message),
      );
      return scope.postMessage({ kind: "ready" });
    }
    case "run": {
      const outcome = runOf(data);
      const { bytes } = outcome;
      const message: FromWorker = { kind: "done", run: data.run, outcome };
      return bytes && bytes.byteLength > COPIED_BYTES_MAX
        ? scope.postMessage(message, [bytes.buffer])
        : scope.postMessage(message);
    }
    case "drop":
      return runner!.drop(data.key, data.address);
    case "end":
      runner!.close();
      return scope.close();
  }
};

function runOf(order: ToWorker & { kind: "run" }): Outcome {
  try {
    return withExtraRuns(order, (one) => runner!.run(one));
  } catch (thrown) {
    const failure = { reason: "engine", detail: reasonOf(thrown) } as const;
    return { failure, exitCode: 0, stderr: new Uint8Array(0), fuel: 0n, wallUs: 0, memoryBytes: 0 };
  }
}
