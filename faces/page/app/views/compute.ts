import { apiUrl, type FileInfo, fileUrl, find, get, runUrl, write } from "../base/api.ts";
import { onChange } from "../base/changes.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { rewriteAddress } from "../base/history.ts";
import { extensionOf, join, link, nameOf, parentOf } from "../base/paths.ts";
import { recipeText, type Stage, stageText } from "../base/pipeline.ts";
import { latest, type View, type ViewContext } from "../base/view.ts";
import { shellWord, visible } from "../base/words.ts";
import { listing } from "../folder/listing.ts";
import { button, copyable, iconButton, linkButton, pathHeading } from "../parts/controls.ts";
import { askName, dialog } from "../parts/dialog.ts";
import { icon } from "../parts/icon.ts";
import { FOLDER_TYPE, type Output, output } from "../parts/output.ts";
import { reportChange } from "../parts/report_change.ts";
import { type Parameter, parameterForm } from "../parts/parameters.ts";

interface Translator {
  readonly name: string;
  readonly description: string;
  readonly input: string[];
  readonly output?: string;
  readonly parameters: Parameter[];
}

interface Step extends Stage {
  readonly translator: Translator;
  readonly output: Output;
  /** The pipeline whose result the output shows. */
  shown?: string;
}

const STAGES_MAX = 16;
const TYPING_MS = 120;
const TYPES = new Map(
  Object.entries({
    csv: "text/csv",
    tsv: "text/tab-separated-values",
    json: "application/json",
    md: "text/markdown",
    html: "text/html",
    gz: "application/gzip",
    zst: "application/zstd",
    svg: "image/svg+xml",
    jpg: "image/jpeg",
    png: "image/png",
    webp: "image/webp",
  }),
);

export const view: View = async (context) => {
  const { path, query, signal } = context;
  if ((await get<FileInfo>("stat", { path }, signal)).type !== "directory") {
    return builder(
      context,
      (await get<{ translators: Translator[] }>("translators", undefined, signal)).translators,
    );
  }
  const stages = new URLSearchParams({ stages: query.get("stages") ?? "[]" });
  const { element } = await listing(context, { linkTo: (path) => `${link("compute", path)}?${stages}` });
  return [
    pathHeading("compute", path),
    div(
      "banner",
      icon("compute"),
      span(
        "grow",
        h("strong", {}, "Choose a file."),
        " Then add translators, and watch the output of each as you type.",
      ),
    ),
    element,
  ];
};

function builder({ path, query, signal }: ViewContext, translators: Translator[]): Child {
  const next = latest(signal);
  const source = output("Input", path);
  const flow = h("ol", { class: "flow" });
  const actions = div("row");
  const command = div("");
  const stepOf = (translator: Translator, values = {}): Step => ({
    name: translator.name,
    values,
    translator,
    output: output(`Output of ${translator.name}`, path, translator.output),
  });
  const steps = (JSON.parse(query.get("stages") ?? "[]") as Stage[]).slice(0, STAGES_MAX).map(
    ({ name, values }) => {
      const translator = translators.find((one) => one.name === name);
      if (!translator) throw new Error(`This node has no translator ${name}`);
      return stepOf(translator, values);
    },
  );
  const pipeline = (count = steps.length) => steps.slice(0, count).map(stageText).join(",");
  const address = (path: string) =>
    `${link("compute", path)}?stages=${
      encodeURIComponent(JSON.stringify(steps.map(({ name, values }) => ({ name, values }))))
    }`;
  const type = () => steps.findLast(({ output }) => output.type)?.output.type ?? TYPES.get(extensionOf(path));
  const treePath = (count?: number) => `/x/${pipeline(count)}${path}`;
  function resultName(): string {
    const stem = `${nameOf(path).replace(/(?<=.)\..*/, "")}-result`;
    return type() === FOLDER_TYPE
      ? stem
      : `${stem}.${[...TYPES].find(([, one]) => one === type())?.[0] ?? "txt"}`;
  }
  /** The last run of the stages, which ends with the first one that failed. */
  let running: Promise<Step | undefined>;
  const save = button("Save as recipe", async () => {
    const failed = await running;
    await saveRecipe(path, steps, resultName(), failed);
  }, "primary");

  function drawActions(): void {
    const download = type() === FOLDER_TYPE
      ? linkButton("download", "Download", apiUrl("zip", { path: treePath() }), `${resultName()}.zip`)
      : linkButton("download", "Download", runUrl(pipeline(), path), resultName());
    const isGood = steps.every(({ shown }) => shown !== undefined);
    const verb = type() === FOLDER_TYPE ? "ls" : "cat";
    fill(actions, steps.length > 0 && [isGood && download, save]);
    fill(command, steps.length > 0 && copyable(`lux9 ${verb} ${shellWord(treePath())}`));
  }

  function run(): Promise<unknown> {
    return running = runStages();
  }

  /** The node caches each stage, so only those from the changed one on run again. */
  async function runStages(): Promise<Step | undefined> {
    const signal = next();
    await new Promise((wake) => setTimeout(wake, TYPING_MS));
    signal.throwIfAborted();
    rewriteAddress(address(path));
    for (const [i, step] of steps.entries()) if (step.shown !== pipeline(i + 1)) step.shown = undefined;
    drawActions();
    let failed: Step | undefined;
    for (const [i, step] of steps.entries()) {
      const text = pipeline(i + 1);
      if (failed) {
        step.shown = undefined;
        step.output.block();
      } else if (step.shown === text) continue;
      else if (await step.output.load(runUrl(text, path), signal, treePath(i + 1))) step.shown = text;
      else failed = step;
    }
    drawActions();
    return failed;
  }

  function splice(at: number, count: number, ...added: Step[]): void {
    steps.splice(at, count, ...added);
    draw();
    const card = flow.children[at + 1];
    (card.querySelector<HTMLElement>("textarea, input, select") ?? card.querySelector("button"))?.focus();
  }

  function stage(step: Step, i: number): HTMLElement {
    const { name, values, translator: { description, parameters } } = step;
    return h(
      "li",
      {},
      span("knot", String(i + 1)),
      div(
        "card stage",
        div(
          "settings",
          div(
            "row",
            h("h2", { class: "grow code" }, name),
            i > 0 && iconButton("up", `Move ${name} up`, () => splice(i - 1, 2, step, steps[i - 1])),
            iconButton("close", `Remove ${name}`, () => splice(i, 1)),
          ),
          h("p", { class: "muted" }, description),
          parameterForm(parameters, values, run),
        ),
        step.output.element,
      ),
    );
  }

  function palette(): HTMLElement {
    const fits = ({ input }: Translator) => input.includes(type() ?? "");
    const chips = translators.toSorted((a, b) => Number(fits(b)) - Number(fits(a))).map((translator) =>
      Object.assign(
        button(
          translator.name,
          () => splice(steps.length, 0, stepOf(translator)),
          fits(translator) ? "chip fits" : "chip",
        ),
        { title: translator.description, ariaLabel: `Add ${translator.name}` },
      )
    );
    return h(
      "li",
      {},
      span("knot open", icon("add")),
      div("palette row", span("muted", "Add a translator"), chips),
    );
  }

  function draw(): void {
    const input = div(
      "settings",
      h("h2", {}, "Input"),
      h("p", { class: "muted code" }, visible(path)),
      div("row", button("Choose another file", () => location.hash = address(parentOf(path)))),
    );
    fill(
      flow,
      h("li", {}, span("knot", icon("file")), div("card stage", input, source.element)),
      steps.map(stage),
      steps.length < STAGES_MAX && palette(),
    );
    run();
  }

  source.load(fileUrl(path), signal);
  draw();
  onChange(path, signal, async () => {
    for (const step of steps) step.shown = undefined;
    await Promise.all([source.load(fileUrl(path), signal), run()]);
  });
  return [pathHeading("compute", path, actions), flow, command];
}

/** A stage that fails here may still work in a recipe, which has no limit on its length. */
function saveRecipe(
  input: string,
  stages: readonly Stage[],
  suggested: string,
  failed: Stage | undefined,
): Promise<boolean> {
  const hint = failed
    ? h("p", { class: "failure" }, `The stage ${failed.name} fails, so the result may not open.`)
    : `A file of this name appears beside ${visible(nameOf(input))}, and follows its changes.`;
  return askName("Save as recipe", failed ? "Save anyway" : "Save", suggested, async (typed) => {
    const path = join(parentOf(input), typed.replace(/\.fn$/, ""));
    const name = visible(nameOf(path));
    const [there, recipe] = await Promise.all([find(path), find(`${path}.fn`)]);
    // A stored file would hide the output.
    if (path === input || there && (!recipe || there.type === "file" && there.mode & 0o222)) {
      throw new Error(`${name} already exists: choose another name`);
    }
    const question = h("p", {}, `${name} already has a recipe, and would show the result of this one.`);
    if (recipe && !await dialog(`Replace the recipe of ${name}?`, question, { Replace() {} })) {
      throw new Error("Choose another name");
    }
    await write(`${path}.fn`, recipeText(nameOf(input), stages), recipe?.etag);
    await reportChange("Saved", [path], { result: h("a", { href: link("files", path) }, `Open ${name}`) });
  }, hint);
}
