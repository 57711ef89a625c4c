// Shows a table as a list if it is wider than the page, or has over two columns on a phone. Each
// cell then has its heading; see site.css.
for (const table of document.querySelectorAll('main table')) {
  const headings = [...table.querySelectorAll('th')].map(heading => heading.textContent);
  for (const cell of table.querySelectorAll('td')) cell.dataset.heading = headings[cell.cellIndex];
  const fit = () => {
    table.classList.remove('list');
    table.classList.toggle('list', table.offsetWidth > table.parentElement.clientWidth + 1 ||
                                       (innerWidth <= 600 && headings.length > 2));
  };
  fit();
  document.fonts.ready.then(fit);
  addEventListener('resize', fit);
}
