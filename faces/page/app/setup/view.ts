/** The view Set up: the list of forms and jobs, or with `?form=KIND` one form and the job that it starts. */
import { hasStatus } from "../base/api.ts";
import { poll } from "../base/changes.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { readOverview } from "../base/overview.ts";
import { link } from "../base/paths.ts";
import type { View } from "../base/view.ts";
import { plural } from "../base/words.ts";
import { copyable, heading } from "../parts/controls.ts";
import { icon } from "../parts/icon.ts";
import { formCard } from "./form_card.ts";
import { FORMS, type Mesh } from "./forms.ts";
import { type JobCard, jobCard } from "./job_card.ts";
import { FORM_NAMES, formLink, type Kind } from "./links.ts";
import { getFresh, type Job, type Status } from "./status.ts";

const POLL_MS = 700;

const styles = new Promise((onload) => {
  document.head.append(
    h("link", { rel: "stylesheet", href: "app/setup/setup.css", onload, onerror: onload }),
  );
});

export const view: View = async ({ query, signal }) => {
  const readStatus = () => getFresh<Status>("setup", undefined, signal);
  const [first, mesh] = await Promise.all([readStatus(), readMesh(signal), styles]);
  const kinds = (Object.keys(FORMS) as Kind[]).filter((kind) => FORMS[kind].isInMesh !== !mesh);
  const kind = kinds.find((kind) => kind === query.get("form"));
  const choices = kind && await readChoices(kind, signal);
  const known = {
    mesh,
    choices,
    subject: query.get("subject") ?? undefined,
    usualNodeName: first.usualNodeName,
  };
  const form = kind && formCard(kind, known, () => page.classList.contains("has-right"), onStarted);
  const cards = new Map<string, JobCard>();
  const jobs = div("stack");
  const timeLeft = h("p", { class: "muted needs-right" });
  const page: HTMLElement = div(
    "setup stack",
    withoutRight(first),
    jobs,
    form ?? div("setup-choices", kinds.map(choice)),
    timeLeft,
  );
  /** Counts requests and changes, so that a late answer cannot undo a newer state. */
  let turn = 0;

  function addCard(job: Job, ownForm?: HTMLFormElement): JobCard {
    const card = jobCard(job, {
      backLabel: ownForm ? "Back to the form" : "Dismiss",
      refresh,
      onDismissed() {
        turn++;
        cards.delete(job.id);
        card.element.remove();
        if (ownForm) ownForm.hidden = false;
        document.querySelector("h1")?.focus();
      },
    });
    if (ownForm) ownForm.hidden = true;
    cards.set(job.id, card);
    jobs.prepend(card.element);
    return card;
  }

  function onStarted(job: Job): void {
    turn++;
    cards.clear();
    fill(jobs);
    addCard(job, form).element.focus();
  }

  function show({ secondsLeft, jobs: all }: Status): void {
    page.classList.toggle("has-right", secondsLeft > 0);
    timeLeft.textContent = `This browser can set up the node for ${
      plural(Math.ceil(secondsLeft / 60), "more minute")
    }.`;
    for (const [id, card] of cards) if (!all.some((job) => job.id === id)) card.showLost();
    for (const job of all) {
      const isOpen = job.state === "running" || job.state === "asking";
      if (cards.has(job.id)) cards.get(job.id)!.show(job);
      else if (!form || !form.hidden && job.kind === kind && isOpen) {
        // A key that waits after a closed tab takes the place of the form, which would make another one.
        addCard(job, job.key && form);
      }
    }
  }

  async function refresh(): Promise<void> {
    const own = ++turn;
    const status = await readStatus();
    if (own === turn) show(status);
  }

  show(first);
  poll(signal, refresh, POLL_MS);
  return [
    kind
      ? heading(FORM_NAMES[kind].title, h("a", { href: link("setup") }, "Set up"))
      : heading("Set up", "Folders, backups and your other machines"),
    page,
  ];
};

function readMesh(signal: AbortSignal): Promise<Mesh | undefined> {
  return getFresh<Mesh>("mesh", undefined, signal).catch((thrown) =>
    hasStatus(thrown, 404) ? undefined : Promise.reject(thrown)
  );
}

async function readChoices(kind: Kind, signal: AbortSignal): Promise<string[] | undefined> {
  const { choosesFrom } = FORMS[kind];
  if (choosesFrom === undefined) return undefined;
  const { lines } = await readOverview(signal);
  return [...new Set(lines.filter((line) => line.kind === choosesFrom).map(({ name }) => name))];
}

function withoutRight({ openCommand }: Status): Child {
  return div(
    "stack setup-notice without-right",
    h(
      "p",
      {},
      h("strong", {}, "Here, the forms give you a command to copy. "),
      "To set up directly in the browser, run this on the node's machine. It allows that for some minutes.",
    ),
    copyable(openCommand),
  );
}

function choice(kind: Kind): Child {
  const { title, icon: name } = FORM_NAMES[kind];
  return h(
    "a",
    { class: "card padded", href: formLink(kind) },
    icon(name),
    div("", h("h2", {}, title), span("muted", FORMS[kind].purpose)),
  );
}
