import type { AnsweringNode } from "../exchange.ts";
import type { Expected } from "../judge.ts";
import type { Measurements } from "../report.ts";

export const hash = (digit: string): string => digit.repeat(64);

export const MEASURED: Measurements = {
  release: { version: "0.3.0", arch: "x86_64", digest: hash("d"), changedSinceStart: 0 },
  runtime: hash("1"),
  configuration: hash("2"),
  servers: [],
  modules: [],
};

export const NODE: AnsweringNode = {
  mesh: hash("a"),
  node: hash("b"),
  tpm: undefined,
  measure: () => Promise.resolve(MEASURED),
};

export const EXPECTED: Expected = {
  mesh: NODE.mesh,
  member: { key: NODE.node, name: "beta", isForked: false },
  nonce: hash("c"),
  signed: { state: "signed", digest: hash("d"), isWithdrawn: false },
  nameOf: (key) => key,
};
