/** The posts of the benchmark's site, and other translators for its pages than those of the example. */
const PARAGRAPH = "We walked along the *old* road, past [the mill](https://example.org/mill), until `noon`. "
  .repeat(4);

/** Eleventy takes the title from the front matter. */
export function postText(title: string, mark: string): string {
  return `---\ntitle: ${title}\n---\n# ${title}\n\n${mark}\n\n${
    `## A stop\n\n${PARAGRAPH}\n\n- bread\n- water\n\n`.repeat(5)
  }`;
}

/** The files of a translator named render, with its script first. */
export type Renderer = Readonly<Record<string, string>>;

const MARKDOWN_IT: Renderer = {
  "render.ts": String.raw`
import markdownIt from "npm:markdown-it@14.1.0";
import nunjucks from "npm:nunjucks@3.2.4/browser/nunjucks.js";
const markdown = markdownIt({ html: true });
export default function (input) {
  const [, title, body] = /^(?:---\ntitle: (.*?)\n---\n)?(.*)/s.exec(input.text())!;
  const loader = { getSource: (path) => ({ path, src: input.using("templates/" + path).text() }) };
  return new nunjucks.Environment(loader, { autoescape: false }).render("layout.html", { title, content: markdown.render(body) });
}`,
};

const JINJA: Renderer = {
  "render.py": `
import re
from jinja2 import Environment, FileSystemLoader
def translate(input):
    content = input.text()
    layout = Environment(loader=FileSystemLoader(input.using("templates"))).get_template("layout.html")
    return layout.render(title=re.search("<h1[^>]*>(.*?)</h1>", content)[1], content=content)
`,
  "requirements.txt": "jinja2==3.1.6\n",
};

const PREPARED_JINJA: Renderer = {
  ...JINJA,
  "render.py": `
import re
from jinja2 import Environment, FileSystemLoader
def lux9_prepare(using):
    templates = Environment(loader=FileSystemLoader(using("templates")), auto_reload=False)
    return {name: templates.get_template(name) for name in templates.list_templates()}
def translate(input):
    content = input.text()
    return input.prepared["layout.html"].render(title=re.search("<h1[^>]*>(.*?)</h1>", content)[1], content=content)
`,
};

export const RENDERERS: Readonly<Record<string, Renderer>> = {
  "markdown-it and Nunjucks": MARKDOWN_IT,
  "md2html and Python's Jinja2": JINJA,
  "md2html and Python's Jinja2, with prepared templates": PREPARED_JINJA,
};
