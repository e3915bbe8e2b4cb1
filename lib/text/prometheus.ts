/** The text format of Prometheus: https://prometheus.io/docs/instrumenting/exposition_formats/ */

import { escapeLines } from "./escape.ts";

type Labels = Readonly<Record<string, string>>;
export type Samples = readonly (readonly [Labels, number])[];

export function gauge(name: string, help: string, samples: Samples): string {
  return metric("gauge", name, help, samples);
}

export function metric(type: "gauge" | "counter", name: string, help: string, samples: Samples): string {
  if (samples.length === 0) return "";
  const lines = samples.map(([labels, value]) => `${name}${labelsText(labels)} ${value}\n`);
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join("")}`;
}

function labelsText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escapeLabel(value)}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

/** Names are text: a quote or a newline in one would begin another sample, and a control character could steer a terminal. */
function escapeLabel(value: string): string {
  return escapeLines(value).replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
}
