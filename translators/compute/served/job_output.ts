import { namesOf, NineError, Qt, type RequestContext } from "../../../9p/mod.ts";
import { pause } from "../../../lib/async/pause.ts";
import { settleMs } from "../../../lib/time/racy_times.ts";
import { formatPipeline } from "../../pipeline/mod.ts";
import type { Evaluation } from "../evaluation.ts";
import { textInput } from "../inputs/input.ts";
import { Output, type Request } from "../output.ts";
import type { Outputs } from "../outputs.ts";
import { pathOf } from "../search/input_locations.ts";
import { stepsOf } from "../runs/steps.ts";
import { type Sources, sourcesOf } from "../sources.ts";
import { fingerprintOf, mayTravel, unkeyedFingerprintOf } from "../remote/job.ts";
import { type Address, INPUT, type ReceivedQuestion } from "../job_messages.ts";

/** The result that another node asks for. It fails unless this node has the very modules and inputs. */
export class JobOutput extends Output {
  readonly path = "A job";
  /** For each input, its node below `/x`. */
  readonly #views: object[];
  /** Its stages, and those of the jobs that read its result. */
  readonly #pipeline: string;

  constructor(outputs: Outputs, readonly question: ReceivedQuestion, outer?: JobOutput) {
    super(outputs);
    this.#views = outer ? outer.#views : [];
    this.#pipeline = formatPipeline(question.stages) + (outer ? `,${outer.#pipeline}` : "");
  }

  sources(): Promise<Sources> {
    return sourcesOf(this.outputs, this.question.stages, []);
  }

  /** Throws EACCES if a right has been taken back since the inputs were opened. */
  checkRights(call: RequestContext): void {
    for (const view of this.#views) this.outputs.options.checkInput?.(view, call);
  }

  protected async begin(request: Request): Promise<Evaluation | undefined> {
    const { inputs, call, asking } = request;
    const { compute } = this.outputs.options;
    const { stages, fingerprint, labels } = this.question;
    const steps = await stepsOf(compute.library, stages, labels);
    const isSame = fingerprint === fingerprintOf(steps) || fingerprint === unkeyedFingerprintOf(steps);
    if (!isSame || !mayTravel(steps)) {
      const own = steps.map(({ report }) =>
        `${report.name} ${report.version} (${report.module.slice(0, 12)})`
      );
      throw new NineError(
        "ESTALE",
        `Its modules differ in version, limits or grants: it has ${own.join(", ")}`,
      );
    }
    for (const input of this.question.inputs) {
      const address = INPUT.parse(input);
      if (!address) asking.count();
      await asking.yieldIfDue(call.signal);
      if (address && "stages" in address) {
        await new JobOutput(this.outputs, address, this).addTo(request, this.path);
      } else if (address) await this.#add(request, address);
      else inputs.list.push(textInput("", "an empty input", 0));
    }
    if (this.question.inputs.every((input) => input === null)) {
      throw new NineError("EINVAL", "A job must name a file");
    }
    inputs.opened();
    return await compute.evaluateSteps(this.path, steps, inputs, call, true);
  }

  async #add(request: Request, address: Address): Promise<void> {
    const { files, outputOf } = this.outputs.options;
    const node = await this.#find(address, request.call);
    const path = pathOf(files, node);
    if (outputOf(node)) throw new NineError("EINVAL", `${path} is no stored file there`);
    const isStamped = address.volume === undefined;
    // The asker caches the result under the file's times, so these must show every later change.
    const waitMs = isStamped ? settleMs(await files.getattr(node, undefined, request.call)) : 0;
    if (waitMs > 0) await pause(waitMs + 1);
    await this.outputs.add(request, node, path, this.question.stages[0].tree && []);
    const { origin, stamp } = request.inputs.list.at(-1)!;
    if ((isStamped ? stamp : origin?.content) !== address.content) {
      throw new NineError("ESTALE", `It has another version of ${path}`);
    }
    // The asker tries the volume's other copies itself, so no job goes in a circle.
    if (!isStamped && origin!.isAbsent()) throw new NineError("ENODATA", `It lacks the contents of ${path}`);
  }

  /** The file, at a place where the asker could also read it through `/x`. */
  async #find({ volume, names }: Address, call: RequestContext): Promise<object> {
    const { peers, checkInput } = this.outputs.options;
    for (const place of volume === undefined ? ["/"] : peers?.placesOf(volume) ?? []) {
      const path = [...namesOf(place), ...names];
      try {
        const view = await this.#walk(["x", this.#pipeline, ...path], call);
        checkInput?.(view, call);
        this.#views.push(view);
        return await this.#walk(path, call);
      } catch {
        call.signal.throwIfAborted();
      }
    }
    // One answer for both, so that it tells nothing about names that are not exported.
    throw new NineError("EACCES", `It lacks ${names.join("/")}, or does not allow --compute for it`);
  }

  async #walk(names: readonly string[], call: RequestContext): Promise<object> {
    const { files, root, outputOf } = this.outputs.options;
    let node = root();
    for (const name of names) {
      if (!(files.qid(node).type & Qt.DIR) || outputOf(node)) {
        throw new NineError("ENOTDIR", `${name} is in no stored directory`);
      }
      node = await files.walk(node, name, call);
    }
    return node;
  }
}
