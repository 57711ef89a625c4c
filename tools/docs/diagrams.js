// Draws the page's Mermaid diagrams. They keep their light background in every theme; see site.css.
mermaid.initialize({startOnLoad: true, theme: 'neutral'});
