import { get } from "./api.ts";

export interface Finding {
  readonly id: string;
  readonly severity: "urgent" | "warning";
  readonly summary: string;
  readonly evidence: string[];
  readonly rule: string;
  readonly remedy: { readonly command: string; readonly effect: string; readonly on?: string };
}

export interface Advice {
  readonly findings: Finding[];
  readonly muted: Finding[];
  readonly unchecked: { readonly check: string; readonly reason: string }[];
}

/** Sends `count`, with the number of findings as its detail. */
export const adviceRead = new EventTarget();

export async function readAdvice(signal?: AbortSignal): Promise<Advice> {
  const advice = await get<Advice>("advice", undefined, signal);
  adviceRead.dispatchEvent(new CustomEvent("count", { detail: advice.findings.length }));
  return advice;
}
