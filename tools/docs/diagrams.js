// Draws the page's Mermaid diagrams. They keep their light background in every theme; see site.css.
mermaid.initialize({startOnLoad: false, theme: 'neutral'});
document.querySelectorAll('.mermaid').forEach(async (diagram, number) => {
  // mermaid.run would read the HTML, in which a search has marked its words.
  diagram.innerHTML = (await mermaid.render(`diagram-${number}`, diagram.textContent)).svg;
  // On a phone, a diagram scrolls instead of shrinking until its text is illegible.
  const svg = diagram.querySelector('svg');
  svg.style.minWidth = `${0.6 * svg.viewBox.baseVal.width}px`;
});
