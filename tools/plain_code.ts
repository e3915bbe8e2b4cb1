/**
 * The lint rule `plain/one-thing-a-line`. It reports three forms whose only effect is that the formatter keeps several
 * things on one line: `...{ a, b }`, `const [a, b] = [x, y]` and `return void f()`.
 *
 * The rule `plain/open-sqlite` reports a database that is opened without `openSqlite`.
 */
export default {
  name: "plain",
  rules: { "one-thing-a-line": { create }, "open-sqlite": { create: createSqliteRule } },
} satisfies Deno.lint.Plugin as Deno.lint.Plugin;

/** This source is compiled into a module whose hash keys cached results, so it is not changed for style alone. */
const EXEMPT = "translators/gallery/js/runtime/";

function create(context: Deno.lint.RuleContext): Deno.lint.LintVisitor {
  if (context.filename.includes(EXEMPT)) return {};
  return {
    SpreadElement(node) {
      if (node.argument.type !== "ObjectExpression") return;
      context.report({ node, message: "Write these properties directly in the outer object" });
    },
    VariableDeclaration(node) {
      if (node.parent.type === "ForStatement" || !node.declarations.some(pairsNamesWithValues)) return;
      context.report({ node, message: "Declare one variable on each line" });
    },
    ReturnStatement(node) {
      if (node.argument?.type !== "UnaryExpression" || node.argument.operator !== "void") return;
      context.report({ node, message: "Write the expression and the return as two statements" });
    },
  };
}

function createSqliteRule(context: Deno.lint.RuleContext): Deno.lint.LintVisitor {
  if (/_test\.ts$|\/(tests|testing|examples)\/|\/lib\/sqlite\.ts$/.test(context.filename)) return {};
  return {
    'NewExpression[callee.name="DatabaseSync"]'(node: Deno.lint.NewExpression) {
      context.report({
        node,
        message: "Use openSqlite of lib/sqlite.ts, or a home behind a symlink will not open",
      });
    },
  };
}

function pairsNamesWithValues({ id, init }: Deno.lint.VariableDeclarator): boolean {
  return id.type === "ArrayPattern" && init?.type === "ArrayExpression" &&
    id.elements.length === init.elements.length &&
    id.elements.every((name) => name?.type === "Identifier") &&
    init.elements.every((value) => value?.type !== "SpreadElement");
}
