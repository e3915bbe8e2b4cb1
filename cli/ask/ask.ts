import { Option } from "commander";
import type { Command } from "../base/command_line/command.ts";
import {
  forgetChoices,
  type LocalPath,
  type Model,
  planRequest,
  readChoices,
  rememberChoice,
  shownOf,
} from "../../faces/ask/mod.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { exists, reasonOf, resolvePath, statIfThere } from "../../os/mod.ts";
import { confirmPlan, pickedOf, printAnswer } from "./dialogue.ts";
import { endpointModel } from "./endpoint.ts";
import { embeddingModel } from "./models/embeddings.ts";
import { type ModelName, PINS } from "./models/pins.ts";
import { Models } from "./models/runtime.ts";
import { transcribe } from "./models/voice.ts";
import { runPlan } from "./run_plan.ts";
import { Exit } from "../base/exit.ts";
import { homeOf, USUAL_HOME } from "../base/home.ts";
import { note, print, printJson, printTable, visible, warn } from "../base/output.ts";
import { connectToNode } from "../base/connect.ts";
import { momentText } from "../base/text/field_text.ts";
import { DRY_RUN, dryRunNeeds, would } from "../base/command_line/dry_run.ts";

interface Options {
  readonly home?: string;
  readonly json?: boolean;
  readonly pick?: string;
  readonly yes?: boolean;
  readonly voice?: string | true;
  readonly embeddings: boolean;
  readonly endpoint?: string;
  readonly model: string;
  readonly choices?: boolean;
  readonly dryRun?: boolean;
  readonly forget?: boolean;
  readonly install?: ModelName;
  readonly uninstall?: ModelName;
}

export function define(command: Command): void {
  const modelOption = (flag: string, text: string) =>
    new Option(`${flag} <model>`, text).choices(Object.keys(PINS));
  command
    .argument("[request...]", "what you want, in English")
    .option("--json", "print the plans as JSON, and run nothing")
    .addOption(new Option("--pick <number>", "run this plan").choices(["1", "2", "3"]).conflicts("json"))
    .addOption(new Option("-y, --yes", "confirm the plan of --pick").conflicts(["json", "voice"]))
    .option("--voice [file]", "listen to the request, or take it from a recording")
    .option("--no-embeddings", "do not use the installed embeddings")
    .addOption(
      new Option("--endpoint <url>", "also ask an OpenAI-compatible server on this machine").env(
        "LUX9_ASK_ENDPOINT",
      ),
    )
    .addOption(
      new Option("--model <name>", "the model of --endpoint").env("LUX9_ASK_MODEL").default("default"),
    )
    .option("--choices", "list the remembered choices")
    .option("--forget", "erase the remembered choices")
    .addOption(modelOption("--install", "fetch a model from huggingface.co"))
    .addOption(modelOption("--uninstall", "remove a model"))
    .option("--home <dir>", `the data directory of the node ${USUAL_HOME}`)
    .option(...DRY_RUN)
    .details(`
Shows up to three plans, each with its exact command. A plan that changes
something runs only when you confirm it, and lux9 undo takes it back where the
plan says so. Nothing leaves this machine.

Examples:
  lux9 ask "bring back budget.ods as it was yesterday"
  lux9 ask what is taking up space
  lux9 ask --json "is beta up to date" | jq '.plans[0].argv'
  lux9 ask --install embeddings`)
    .action(ask);
}

async function ask(words: string[], options: Options): Promise<void> {
  const { voice, choices, forget, install, uninstall } = options;
  if ([words.length > 0, voice, choices, forget, install, uninstall].filter(Boolean).length !== 1) {
    throw new Exit(
      "usage",
      "Give one of these: a request, --voice, --choices, --forget, --install or --uninstall",
    );
  }
  if (options.yes && !options.pick) throw new Exit("usage", "--yes confirms one plan: name it with --pick");
  dryRunNeeds("--forget and --uninstall", forget || uninstall !== undefined, options);
  if (options.dryRun) {
    return would(
      [forget ? "erase the remembered choices" : `remove the model for ${uninstall}`],
      options.json,
    );
  }
  const home = homeOf(options.home);
  const models = new Models(home);
  if (choices) return await listChoices(home, options.json);
  if (forget) return await forgetChoices(home).then(() => print("The choices are erased"));
  if (install) return await installModel(models, install);
  if (uninstall) {
    return await models.uninstall(uninstall).then(() => print(`Removed the model for ${uninstall}`));
  }
  const request = voice === undefined
    ? words.join(" ")
    : await transcribe(models, voice === true ? undefined : resolvePath(withUserFolder(voice)));
  if (voice !== undefined) (options.json ? note : print)(`Heard: ${visible(request)}`);
  await answer(request, home, options);
}

async function answer(request: string, home: string, options: Options): Promise<void> {
  const { answer, traits } = await plan(request, home, options);
  if (options.json) return printJson(shownOf(answer));
  const given = options.pick === undefined ? undefined : Number(options.pick);
  printAnswer(answer, given);
  const isAttended = Deno.stdin.isTerminal() && Deno.stdout.isTerminal();
  const number = given ?? (isAttended && answer.plans.length > 0 ? pickedOf(answer.plans) : undefined);
  if (number === undefined) return;
  const picked = answer.plans[number - 1];
  if (picked === undefined) throw new Exit("failed", `Nothing was run: there is no plan ${number}`);
  if (picked.missing.length > 0) {
    throw new Exit(
      "failed",
      `Nothing was run: ask again and name ${picked.missing.join(" and ")}, or type the command`,
    );
  }
  if (picked.changes && !options.yes) confirmPlan(picked);
  const { intent, command } = picked;
  if (exists(home)) {
    await rememberChoice(home, { time: new Date().toISOString(), request, traits, intent, command })
      .catch((thrown) => warn(`The choice is not remembered: ${reasonOf(thrown)}`));
  }
  const code = await runPlan(picked, home);
  if (code !== 0) Deno.exit(code);
}

async function plan(request: string, home: string, options: Options): ReturnType<typeof planRequest> {
  const models = new Models(home);
  const used: Model[] = [
    ...options.endpoint ? [endpointModel(options.endpoint, options.model)] : [],
    ...options.embeddings && models.has("embeddings")
      ? [async (...args: Parameters<Model>) => (await embeddingModel(models))(...args)]
      : [],
  ];
  await using tree = await connectToNode({ home }).catch((thrown) => {
    warn(`No names are looked up, since the node cannot be reached: ${reasonOf(thrown)}`);
  }) ?? undefined;
  return await planRequest(request, {
    tree,
    findLocal,
    home: options.home === undefined ? undefined : home,
    choices: await readChoices(home),
    models: used.map(orNothing),
  });
}

/** The rules still work when a model does not. */
function orNothing(model: Model): Model {
  return (...args) =>
    model(...args).catch((thrown) => {
      warn(reasonOf(thrown));
      return new Map();
    });
}

function findLocal(text: string): LocalPath {
  const path = resolvePath(withUserFolder(text));
  const info = statIfThere(path);
  return { path, type: info && (info.isDirectory ? "folder" : "file") };
}

async function listChoices(home: string, json: boolean | undefined): Promise<void> {
  const choices = await readChoices(home);
  if (json) return printJson(choices);
  if (choices.length === 0) return print("No choices are remembered");
  printTable(
    choices.map(({ time, request, command }) => [momentText(time), visible(request), visible(command)]),
  );
}

async function installModel(models: Models, name: ModelName): Promise<void> {
  note(`Fetching ${PINS[name].repository} and its runtime into ${visible(models.folder)} (some 550 MB)`);
  await models.install(name);
  if (name === "embeddings") await embeddingModel(models);
  print(
    name === "embeddings"
      ? "lux9 ask now uses embeddings"
      : "lux9 ask --voice FILE now transcribes a recording",
  );
}
