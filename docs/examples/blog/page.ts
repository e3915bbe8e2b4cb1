/** Puts a piece of HTML into the layout. Its first heading becomes the title. */
export default function (input: Lux9.Input): string {
  const content = input.text();
  const title = /<h1[^>]*>(.*?)<\/h1>/.exec(content)?.[1].replace(/<[^>]*>/g, "");
  if (title === undefined) console.error("The page has no title: begin it with a line such as # Title");
  const [head, foot] = template(input, "layout.html").split("{{ content }}");
  return head.replace("{{ title }}", () => title ?? "Untitled") + content + foot;
}

/** A file of the recipe's folder of templates, with the files that it includes. */
function template(input: Lux9.Input, name: string): string {
  const text = input.using(`templates/${name}`).text();
  return text.replace(/{% include "(.+?)" %}/g, (_, included) => template(input, included));
}
