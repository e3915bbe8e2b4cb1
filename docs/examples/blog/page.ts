/** The layout with the files that it includes. This is done once for all pages, and again when a template changes. */
const layout = Lux9.prepare((using) => {
  function template(name: string): string {
    const text = using(`templates/${name}`).text();
    return text.replace(/{% include "(.+?)" %}/g, (_, included) => template(included));
  }
  return template("layout.html").split("{{ content }}");
});

/** Puts a piece of HTML into the layout. Its first heading becomes the title. */
export default function (input: Lux9.Input): string {
  const content = input.text();
  const title = /<h1[^>]*>(.*?)<\/h1>/.exec(content)?.[1].replace(/<[^>]*>/g, "");
  if (title === undefined) console.error("The page has no title: begin it with a line such as # Title");
  const [head, foot] = layout();
  return head.replace("{{ title }}", () => title ?? "Untitled") + content + foot;
}
