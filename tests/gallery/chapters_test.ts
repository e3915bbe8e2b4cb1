/** md2html on the several files of a recipe. */
import assert from "node:assert/strict";
import { engineTest } from "../../translators/engine/testing/fixture.ts";
import { openSubject } from "./suite.ts";

engineTest({
  name: "md2html: each file has its own front matter and footnotes, and links are shared",
  async fn() {
    await using subject = openSubject("md2html");
    const render = async (first: string, second: string) => {
      const ranges = `0-${first.length},${first.length}-${first.length + second.length}`;
      return (await subject.run([], first + second, [["LUX9_INPUTS", ranges]])).stdout;
    };
    assert.equal(
      await render("---\na: 1\n---\n[One]", "---\na: 2\n---\nTwo\n\n[one]: /1"),
      '<p><a href="/1">One</a></p>\n<p>Two</p>\n',
    );
    const book = await render("One[^1]\n\n[^1]: First", "Two[^1]\n\n[^1]: Second");
    assert.match(book, /One.*"#fn-1-1".*>1<.*\n.*Two.*"#fn-2-1".*>2</);
    assert.match(book, /id="fn-1-1">\n<p>First[^]*id="fn-2-1">\n<p>Second/);
  },
});
