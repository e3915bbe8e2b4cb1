import type { Duplex, ErrorReport, Listener } from "../../9p/mod.ts";
import type { Config } from "../config/mod.ts";
import { runAll } from "./changes.ts";
import type { Change, Declaration, Service, ServiceContext, Services, ServiceState } from "./declaration.ts";

/** Starts services in the order of their needs, changes their configuration, and stops them in reverse. */
export class RunningServices implements Services {
  readonly declarations: readonly Declaration[];
  readonly #running = new Map<object, Service>();
  readonly #states = new Map<object, ServiceState["state"]>();
  readonly #started = Promise.withResolvers<void>();
  readonly started = this.#started.promise;

  constructor(declarations: readonly object[], public config: Config, public tree: Services["tree"]) {
    this.declarations = inOrderOfNeeds(declarations as Declaration[]);
  }

  /** Those that have started, in that order. */
  get all(): Service[] {
    return [...this.#running.values()];
  }

  get<Running>(declaration: { start(...args: never[]): Running }): Awaited<Running> {
    return this.#running.get(declaration) as Awaited<Running>;
  }

  /** If it throws, call `stop` for the services that did start. */
  async start(node: ServiceContext): Promise<void> {
    for (const declaration of this.declarations) {
      this.#states.set(declaration, "starting");
      const needs = Object.entries(declaration.needs ?? {}).map(([name, need]) => [name, this.get(need)]);
      const service = await declaration.start(node, Object.fromEntries(needs));
      this.#running.set(declaration, service);
      this.#states.set(declaration, "running");
      this.tree = service.tree ?? this.tree;
    }
    this.#started.resolve();
  }

  states(): ServiceState[] {
    return this.declarations.map((declaration) => ({
      name: declaration.name,
      state: this.#states.get(declaration) ?? "waiting",
      needs: Object.values(declaration.needs ?? {}).map(({ name }) => name),
      status: this.#running.get(declaration)?.status?.() ?? {},
    }));
  }

  /** The changes of all services, or the first refusal. */
  async verify(next: Config, isEdit = false): Promise<Change[]> {
    const changes: Change[] = [];
    for (const service of this.all) changes.push(...await service.verify?.(next, isEdit) ?? []);
    return changes;
  }

  /**
   * Applies in the order of starting, and throws the first failure. Unless it `isForced`, the later services are spared: they
   * could not bring back a `mem` mount or a client. To go back, apply the earlier configuration.
   */
  async apply(config: Config, isEdit = false, isForced = true): Promise<void> {
    this.config = config;
    const steps = this.all.map((service) => () => service.apply?.(config, isEdit));
    if (isForced) await runAll(steps);
    else for (const step of steps) await step();
  }

  serve(duplex: Duplex, who: Listener): void {
    const service = this.all.find(({ serve }) => serve);
    if (service) service.serve!(duplex, who);
    else duplex.close();
  }

  onError(report: ErrorReport): void {
    for (const service of this.#running.values()) service.onError?.(report);
  }

  /** A service that fails to stop does not keep the others from writing their data. */
  stop(): Promise<void> {
    return runAll(
      [...this.#running].toReversed().map(([declaration, service]) => () => {
        this.#states.set(declaration, "stopped");
        return service.stop?.();
      }),
    );
  }
}

/** Needs are the declarations themselves, which must exist first, so they cannot form a cycle. */
function inOrderOfNeeds(declarations: readonly Declaration[]): Declaration[] {
  const ordered = new Set<Declaration>();
  function add(declaration: Declaration): void {
    if (ordered.has(declaration)) return;
    for (const need of Object.values(declaration.needs ?? {})) add(need as Declaration);
    ordered.add(declaration);
  }
  declarations.forEach(add);
  return [...ordered];
}
