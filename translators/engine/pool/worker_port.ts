import { startWorker } from "../../../os/mod.ts";
import { MainControl, newControl } from "../protocol/control.ts";
import type { Engines, FromWorker, ToWorker } from "../protocol/messages.ts";
import type { Port, PortListener } from "../protocol/port.ts";

/** Starts a Worker of this process, which shares its engines and loaded modules. */
export function workerPort(program: URL, library: string, engines: Engines, listener: PortListener): Port {
  const control = newControl();
  const desk = new MainControl(control);
  const worker = startWorker(program, "translator");
  const post = (message: ToWorker) => worker.postMessage(message);
  worker.onmessage = ({ data }: MessageEvent<FromWorker>) => listener.hear(data);
  worker.onerror = (event) => {
    event.preventDefault();
    listener.lose(`The Worker died: ${event.message}`);
  };
  worker.onmessageerror = () => listener.lose("The Worker sent an invalid message");
  post({ kind: "start", library, engines, control });
  return {
    post,
    answer: (call, value, raw) => desk.answer(call, value, raw),
    refuse: (call, thrown) => desk.refuse(call, thrown),
    stop: (run) => desk.stop(run),
    end: () => post({ kind: "end" }),
    kill: () => worker.terminate(),
  };
}
