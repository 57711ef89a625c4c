"""Runs SQL statements through psycopg, each on a connection of its own.

    sql.py URL STATEMENT...
"""

import sys

import psycopg

for statement in sys.argv[2:]:
    with psycopg.connect(sys.argv[1]) as connection:
        connection.execute(statement)
