import { errnoOf, NineError, reasonOf, type RequestContext } from "../../../9p/mod.ts";
import { type Environment, INVERSE, readEnvironment } from "../../listing/mod.ts";
import type { Stage } from "../../pipeline/mod.ts";
import { type Input, Inputs, resultInput } from "../inputs/input.ts";
import type { Output } from "../output.ts";
import type { Outputs } from "../outputs.ts";
import { MemberOutput } from "../trees/member_output.ts";

/** One stage's input and, if the stage is a tree translator, the variables that name the member. */
interface Level {
  readonly input: Input;
  readonly env: Environment;
}

/** A pipeline in both directions, for one open or one save. The inputs that it returns live until it is disposed. */
export class Lens implements Disposable {
  readonly #held = new Inputs();

  /** `names` lead to a member, if the last stage is a tree translator. */
  constructor(
    readonly outputs: Outputs,
    readonly stages: readonly Stage[],
    readonly names: readonly string[],
    readonly path: string,
    readonly call: RequestContext,
  ) {}

  /** Takes over an input, and closes it at the end. */
  hold(input: Input): Input {
    this.#held.list.push(input);
    return input;
  }

  /** The view of a source. */
  async get(source: Input): Promise<Input> {
    return (await this.#down(source)).view;
  }

  /** The source whose view is `edited`: `source` itself if the view is unchanged. */
  async put(source: Input, edited: Input): Promise<Input> {
    const { levels, view } = await this.#down(source);
    if (view.hash === edited.hash) return source;
    let made = edited;
    for (let i = levels.length - 1; i >= 0; i--) made = await this.#invert(this.stages[i], levels[i], made);
    await this.#down(made).catch((thrown) => {
      throw new NineError(errnoOf(thrown), `The new source would not read back: ${reasonOf(thrown)}`);
    });
    return made;
  }

  [Symbol.dispose](): void {
    this.#held.release();
  }

  async #down(source: Input): Promise<{ levels: Level[]; view: Input }> {
    const { call, path } = this;
    const levels: Level[] = [];
    let view = source;
    for (const stage of this.stages) {
      const input = view;
      let output: Output = await this.outputs.ofInput([stage], () => this.#lend(input), path).resolve(call);
      for (const name of this.names) {
        if (output instanceof MemberOutput) output = await output.walk(name, call);
      }
      const member = output instanceof MemberOutput ? await output.member(call) : undefined;
      if (output.type !== "file" || member?.block !== undefined) {
        throw new NineError("EROFS", `${path} is no file of its own, and cannot be saved`);
      }
      levels.push({ input, env: member ? readEnvironment(member) : [] });
      view = await this.#contents(output);
    }
    return { levels, view };
  }

  async #contents(output: Output): Promise<Input> {
    const inputs = new Inputs();
    await output.ask((asking) => output.addTo({ inputs, call: this.call, asking, start: true }, this.path));
    return this.hold(inputs.list[0]);
  }

  async #invert(stage: Stage, { input, env }: Level, edited: Input): Promise<Input> {
    const { call, path } = this;
    const inputs = new Inputs();
    inputs.list.push(this.#lend(input), this.#lend(edited));
    try {
      const stages = [{ ...stage, tree: { env: [...env, ...INVERSE] } }];
      const evaluation = (await this.outputs.options.compute.evaluate(path, stages, inputs, call))!;
      try {
        return this.hold(
          resultInput(await evaluation.result(call.signal), `the new input of ${stage.name}`, {
            mtimeSec: 0,
          }),
        );
      } finally {
        evaluation.release();
      }
    } finally {
      inputs.release();
    }
  }

  /** Closing the copy leaves the input open. */
  #lend(input: Input): Input {
    const { path, hash, isStamped, size, version, mtimeSec, besideBytes } = input;
    this.#held.hold();
    return {
      path,
      hash,
      isStamped,
      size,
      version,
      mtimeSec,
      besideBytes,
      whole: () => input.whole(),
      read: (offset, into) => input.read(offset, into),
      verify: () => input.verify(),
      close: () => this.#held.release(),
    };
  }
}
