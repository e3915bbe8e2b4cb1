/**
 * The lint rule `pages/no-use-after-give`: reports a use of a page, or of a view of it, that may run after `give(page, …)`.
 *
 * It follows one function. A page that is passed to another function, or used by a callback that was made before `give`, is
 * checked at run time only.
 */
type Node = Deno.lint.Node;
type Range = Deno.lint.Range;

export default {
  name: "pages",
  rules: { "no-use-after-give": { create: (context) => new Check(context).visitor() } },
} satisfies Deno.lint.Plugin as Deno.lint.Plugin;

const FUNCTIONS = ["FunctionDeclaration", "FunctionExpression", "ArrowFunctionExpression"];
const LOOPS = ["ForStatement", "ForOfStatement", "ForInStatement", "WhileStatement", "DoWhileStatement"];
const SCOPES = [...FUNCTIONS, ...LOOPS, "BlockStatement", "SwitchStatement", "CatchClause", "Program"];
const PATTERNS = ["ArrayPattern", "ObjectPattern", "Property", "RestElement", "AssignmentPattern"];

class Check {
  /** The names under which `give` is imported. */
  readonly #giveNames = new Set<string>();
  readonly #gives: Deno.lint.CallExpression[] = [];
  /** Variables and their fields, wherever they are named. */
  readonly #mentions: Node[] = [];
  readonly #declarations: { name: string; scope: Range }[] = [];
  readonly #declarators: Deno.lint.VariableDeclarator[] = [];

  constructor(readonly context: Deno.lint.RuleContext) {}

  visitor(): Deno.lint.LintVisitor {
    if (!/\bgive\b[^;]*\bfrom\b/.test(this.context.sourceCode.text)) return {};
    return {
      ImportSpecifier: ({ imported, local }) => {
        if (imported.type === "Identifier" && imported.name === "give") this.#giveNames.add(local.name);
      },
      CallExpression: (call) => {
        if (call.callee.type === "Identifier" && this.#giveNames.has(call.callee.name)) {
          this.#gives.push(call);
        }
      },
      Identifier: (node) => {
        if (isFieldName(node)) return;
        const scope = scopeDeclaredIn(node);
        if (scope) this.#declarations.push({ name: node.name, scope: scope.range });
        this.#mentions.push(node);
      },
      MemberExpression: (node) => void this.#mentions.push(node),
      VariableDeclarator: (node) => void this.#declarators.push(node),
      "Program:exit": () => this.#report(),
    };
  }

  #report(): void {
    const uses = new Map<number, Node>();
    for (const call of this.#gives) {
      const [page] = call.arguments;
      if (!page || this.#keyOf(page).startsWith("(")) continue;
      const after = regionsAfter(call);
      for (const key of this.#withViews(this.#keyOf(page))) {
        const mentions = this.#mentions.filter((node) => this.#keyOf(node) === key);
        const later = after.flatMap((region) => mentions.filter(({ range }) => isInside(range, region)));
        for (const node of usesAmong(later, call)) uses.set(node.range[0], node);
      }
    }
    for (const node of uses.values()) {
      this.context.report({
        node,
        message: `\`${this.context.sourceCode.getText(node)}\` is used after its page was given`,
        hint: "Giving a page ends the giver's view of it: use it first, or copy its bytes with slice()",
      });
    }
  }

  /** Equal for two mentions of one variable or field. */
  #keyOf(node: Node): string {
    if (node.type === "TSNonNullExpression" || node.type === "TSAsExpression") {
      return this.#keyOf(node.expression);
    }
    const { sourceCode } = this.context;
    if (node.type === "MemberExpression") {
      return `${this.#keyOf(node.object)}.${sourceCode.getText(node.property)}`;
    }
    if (node.type === "ThisExpression") return "this";
    // The result of a call is another value each time.
    if (node.type !== "Identifier") return `(${node.range})`;
    const scopes = this.#declarations.filter(({ name, scope }) =>
      name === node.name && isInside(node.range, scope)
    );
    return `${node.name}@${Math.max(-1, ...scopes.map(({ scope }) => scope[0]))}`;
  }

  /** The page, and the variables that were declared as another name for it or as a view of it. */
  #withViews(page: string): Set<string> {
    const keys = new Set([page]);
    for (const { id, init } of this.#declarators) {
      if (!init || !keys.has(this.#keyOf(viewed(init)))) continue;
      if (id.type === "Identifier") keys.add(this.#keyOf(id));
      if (id.type !== "ObjectPattern") continue;
      for (const one of id.properties) {
        if (one.type === "Property" && isNamed(one.key, "bytes")) keys.add(this.#keyOf(one.value));
      }
    }
    return keys;
  }
}

/** Those of the mentions after `give` that still mean the given page, as no assignment has replaced it. */
function* usesAmong(mentions: readonly Node[], give: Node): Generator<Node> {
  const renewed: Range[] = [];
  for (const node of mentions) {
    if (scopeDeclaredIn(node)) return;
    const up = parentOf(node)!;
    if (up.type !== "AssignmentExpression" || up.left !== node) {
      if (!renewed.some((range) => isInside(node.range, range))) yield node;
      continue;
    }
    const block = parentOf(parentOf(up)!)!;
    if (block.type !== "BlockStatement" && block.type !== "Program") continue;
    // In a block around `give`, every way on leads through the assignment.
    if (isInside(give.range, block.range)) {
      return yield* mentions.filter(({ range }) => isInside(range, up.right.range));
    }
    renewed.push([up.range[1], block.range[1]]);
  }
}

/** The parts of the source that may run after `node` in its function, in the order in which they would. */
function regionsAfter(node: Node): Range[] {
  const regions: Range[] = [];
  /** The statement by which control is leaving, if it is. */
  let leaving: string | undefined;
  let at = node;
  for (let up = parentOf(at); up && !FUNCTIONS.includes(up.type); at = up, up = parentOf(at)) {
    if (up.type === "TryStatement") {
      // Anything in the block may throw.
      if (at === up.block && up.handler) regions.push(up.handler.range);
      if (at === up.block && up.handler && leaving) leaving = leavingOf(up.handler.body.body);
      if (at !== up.finalizer && up.finalizer) regions.push(up.finalizer.range);
    } else if (LOOPS.includes(up.type)) {
      if (!leaving || leaving === "ContinueStatement") {
        regions.push([at.range[1], up.range[1]], [nextRound(up), node.range[1]]);
      }
      if (leaving === "BreakStatement" || leaving === "ContinueStatement") leaving = undefined;
    } else if (up.type === "SwitchStatement" && leaving === "BreakStatement") leaving = undefined;
    else if (!leaving && !isBranch(at, up)) {
      regions.push([at.range[1], up.range[1]]);
      const statements = up.type === "BlockStatement"
        ? up.body
        : up.type === "SwitchCase"
        ? up.consequent
        : [up];
      leaving = leavingOf(statements);
    }
  }
  return regions;
}

function leavingOf(statements: readonly Node[]): string | undefined {
  const last = statements.at(-1)?.type;
  return last && /^(Return|Throw|Break|Continue)Statement$/.test(last) ? last : undefined;
}

/** Where the part of a loop begins that runs in each round. */
function nextRound(loop: Node): number {
  return loop.type === "ForStatement" && loop.init ? loop.init.range[1] : loop.range[0];
}

function isBranch(node: Node, parent: Node): boolean {
  return (parent.type === "IfStatement" || parent.type === "ConditionalExpression") && node !== parent.test;
}

/** `page` for `page.bytes.subarray(…)` and the like. */
function viewed(node: Node): Node {
  if (node.type === "MemberExpression" && isNamed(node.property, "bytes", "buffer")) {
    return viewed(node.object);
  }
  const callee = node.type === "CallExpression" ? node.callee : undefined;
  return callee?.type === "MemberExpression" && isNamed(callee.property, "subarray")
    ? viewed(callee.object)
    : node;
}

/** The scope that gets a variable by this identifier; undefined for a mention of one that exists. */
function scopeDeclaredIn(identifier: Node): Node | undefined {
  let at = identifier;
  let up = parentOf(at)!;
  for (; PATTERNS.includes(up.type); at = up, up = parentOf(at)!) {
    if (up.type === "AssignmentPattern" && at === up.right) return undefined;
  }
  if (up.type === "CatchClause" || (up as { params?: Node[] }).params?.includes(at)) return up;
  if (up.type !== "VariableDeclarator" || at !== up.id) return undefined;
  while (!SCOPES.includes(up.type)) up = parentOf(up)!;
  return up;
}

function isFieldName(identifier: Node): boolean {
  const up = parentOf(identifier)!;
  const { computed, key, value } = up as { computed?: boolean; key?: Node; value?: unknown };
  if (computed) return false;
  return up.type === "MemberExpression"
    ? up.property === identifier
    : key === identifier && value !== identifier;
}

function isNamed(node: Node, ...names: string[]): boolean {
  return node.type === "Identifier" && names.includes(node.name);
}

function isInside(inner: Range, outer: Range): boolean {
  return outer[0] <= inner[0] && inner[1] <= outer[1];
}

function parentOf(node: Node): Node | undefined {
  return (node as { parent?: Node }).parent ?? undefined;
}
