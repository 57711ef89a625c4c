// Draws the page's Mermaid diagrams. They keep their light background in every theme; see site.css.
mermaid.initialize({startOnLoad: false, theme: 'neutral'});
mermaid.run().then(() => {
  // On a phone, a diagram scrolls instead of shrinking until its text is illegible.
  for (const svg of document.querySelectorAll('.mermaid svg'))
    svg.style.minWidth = `${0.6 * svg.viewBox.baseVal.width}px`;
});
