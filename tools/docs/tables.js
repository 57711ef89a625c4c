// Gives each cell of a table with over two columns its heading, which site.css shows on a phone.
for (const table of document.querySelectorAll('main table')) {
  const headings = [...table.querySelectorAll('th')].map(heading => heading.textContent);
  if (headings.length <= 2) continue;
  table.classList.add('wide');
  for (const cell of table.querySelectorAll('td')) cell.dataset.heading = headings[cell.cellIndex];
}
