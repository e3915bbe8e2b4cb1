import { apiUrl, post, request } from "../base/api.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { link } from "../base/paths.ts";
import { visible } from "../base/words.ts";
import { button, linkButton } from "../parts/controls.ts";
import { keySheet } from "./key_sheet.ts";
import { formButton } from "./links.ts";
import type { Job } from "./status.ts";

const STATES = {
  running: { text: "Working", look: "" },
  asking: { text: "Needs you", look: "" },
  done: { text: "Done", look: "added" },
  warned: { text: "Done, with warnings", look: "" },
  failed: { text: "Not complete", look: "removed" },
  stopped: { text: "Stopped", look: "" },
};
const LINE_LOOKS = { result: undefined, note: "muted", warning: "banner", error: "failure" };

export interface JobCard {
  readonly element: HTMLElement;
  show(job: Job): void;
  /** The node has lost the job. */
  showLost(): void;
}

interface Owner {
  /** The label of the button that dismisses a job which is not complete. */
  readonly backLabel: string;
  refresh(): Promise<void>;
  onDismissed(): void;
}

/** Shows a job's progress, questions and results. */
export function jobCard(first: Job, { backLabel, refresh, onDismissed }: Owner): JobCard {
  const route = `setup/jobs/${first.id}`;
  const tag = h("span", { role: "status" });
  const progress = span("muted");
  const body = div("stack");
  const element = h(
    "section",
    { class: "card padded stack setup-job", tabindex: -1 },
    div("row", h("h2", { class: "grow" }, visible(first.title)), tag),
    body,
  );
  let shown = first;
  let shownText = "";
  let isLost = false;

  const answer = (given: object) => post(route, given).then(refresh);
  const remove = () => request(apiUrl(route), { method: "DELETE" });
  const dismiss = (label: string) => button(label, () => isLost ? onDismissed() : remove().then(onDismissed));

  function actions(job: Job): Child {
    if (job.state === "running") {
      return [
        h("progress", { "aria-label": "Progress" }),
        progress,
        div(
          "row spread",
          span("muted", "You can close this page. The node goes on."),
          job.canStop && button("Stop waiting", () => remove().then(refresh)),
        ),
      ];
    }
    if (job.key) return keySheet(job, (keyEnd) => answer({ keyEnd }), dismiss("Cancel"));
    if (job.question) {
      return [
        job.question.split("\n").map((line, i, all) => h(i === all.length - 1 ? "strong" : "p", {}, line)),
        div(
          "row end",
          dismiss("Cancel"),
          // Neither stands out, since "Yes" accepts a risk, such as a backup that lacks files.
          button("No", () => answer({ yes: false })),
          button("Yes", () => answer({ yes: true })),
        ),
      ];
    }
    if (job.state === "asking") {
      return h("p", {}, "Nothing is set up yet. Run lux9 open again to continue here.");
    }
    return div("row end", job.state === "done" ? [dismiss("Dismiss"), nextSteps(job)] : dismiss(backLabel));
  }

  function show(job: Job): void {
    shown = job;
    progress.textContent = job.progress ?? "";
    const text = JSON.stringify({ ...job, progress: undefined });
    if (text === shownText) return;
    shownText = text;
    const isWarned = job.state === "done" && job.lines.some(({ level }) => level === "warning");
    const state = STATES[isWarned ? "warned" : job.state];
    tag.className = `tag ${state.look}`;
    tag.textContent = state.text;
    fill(body, job.lines.map(({ level, text }) => h("p", { class: LINE_LOOKS[level] }, text)), actions(job));
  }

  function showLost(): void {
    isLost = true;
    if (shown.state !== "running" && shown.state !== "asking") return;
    const text =
      "The result is unknown: the node has restarted, or this job was ended in another window. Overview shows what is set up.";
    show({
      ...shown,
      state: "failed",
      key: undefined,
      question: undefined,
      lines: [{ level: "error", text }],
    });
  }

  show(first);
  return { element, show, showLost };
}

function nextSteps({ kind }: Job): Child {
  if (kind === "create") {
    return [formButton("share"), linkButton("mesh", "Invite other machines", link("mesh"))];
  }
  if (kind === "join") return formButton("accept");
  return linkButton("overview", "Go to Overview", link("overview"));
}
