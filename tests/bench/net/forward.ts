/** `lux9 forward` next to `ssh -L`, to the same server. */
import { Background } from "../../net/background.ts";
import { median } from "../report.ts";
import type { Row } from "../servers/row.ts";
import { outputOf, type Pair } from "./pair.ts";

const ENDS = `${import.meta.dirname}/forward.py`;
const TARGET = "127.0.0.1:7000";

export async function measure({ alpha, beta, on, lux9, ssh }: Pair, rounds: number): Promise<Row[]> {
  await beta.run("mesh", "allow", "alpha", "--net", TARGET);
  await using server = new Background(on(beta, "python3", ENDS, "serve", "7000"));
  await using forward = new Background(lux9(alpha, "forward", "7001", "--via", "beta", TARGET));
  const whenReady = ["-o", "PermitLocalCommand=yes", "-o", "LocalCommand=echo ready"];
  await using tunnel = new Background(ssh("-N", "-L", `7002:${TARGET}`, ...whenReady));
  await Promise.all([server.says(/listening/), forward.says(/Forwarding/), tunnel.says(/ready/)]);
  const figures: number[][][] = [[], []];
  for (let round = 0; round < rounds; round++) {
    for (const [i, port] of ["7001", "7002"].entries()) {
      figures[i].push((await outputOf(on(alpha, "python3", ENDS, "measure", port))).split(" ").map(Number));
    }
  }
  return ["download", "upload", "round trip of one byte"].map((name, column) => {
    const [ours, theirs] = figures.map((all) => median(all.map((one) => one[column])));
    const isRate = column < 2;
    const text = (value: number) => isRate ? `${value.toFixed(0)} MB/s` : `${value.toFixed(3)} ms`;
    return {
      what: `forward: ${name}`,
      lux9: text(ours),
      beside: `ssh -L: ${text(theirs)}`,
      target: isRate
        ? { text: "≥ 0.9 of it", isMet: ours >= 0.9 * theirs }
        : { text: "≤ 1.43 times", isMet: 0.7 * ours <= theirs },
    };
  });
}
