/** `lux9 up` on the home that the last argument names, with misdeeds.ts in all its isolates. */
import "./misdeeds.ts";
import { up } from "../../../cli/node/up.ts";

globalThis.Worker = class extends Worker {
  constructor(url: string | URL, options?: WorkerOptions) {
    const source = [import.meta.resolve("./misdeeds.ts"), url].map((one) => `import ${JSON.stringify(one)};`);
    super(URL.createObjectURL(new Blob(source, { type: "text/javascript" })), options);
  }
};

await up({ home: Deno.args.at(-1) });
