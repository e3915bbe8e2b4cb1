/** The source of a server for tests and benchmarks: a write to `add` counts, `count`, `version` and `large` are read, `events` waits. */
export function counterSource(version: string, { isDurable = false, more = "" } = {}): string {
  return `import { files } from "lux9";
let count = 0;
let next = Promise.withResolvers();
export const save = () => ${isDurable ? "undefined" : "({ count })"};
export const restore = (state) => void (count = state.count);
export default ({ stateFolder }) => {
  const log = ${isDurable} && Deno.openSync(stateFolder + "/log", { create: true, append: true });
  if (log) count = log.statSync().size;
  ${more}
  return files({
    version: ${JSON.stringify(version)},
    count: () => String(count),
    add: {
      write() {
        if (log) log.writeSync(new Uint8Array(1));
        count++;
      },
    },
    large: () => new Uint8Array(2 << 20).fill(count),
    say: { write: (text) => (next.resolve(text), next = Promise.withResolvers(), 0) },
    events: { isListed: false, async *stream() { while (true) yield await next.promise; } },
  });
};
`;
}
