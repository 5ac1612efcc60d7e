"""Uses a server as Trino's client for Python, SQLAlchemy and pandas do: trino-clients.py URL USER."""

import sys
from datetime import datetime, timedelta
from urllib.parse import urlsplit
from zoneinfo import ZoneInfo

import pandas
from sqlalchemy import MetaData, Table, create_engine, func, inspect, select
from sqlalchemy.engine import URL
from trino.dbapi import connect
from trino.exceptions import TrinoUserError
from trino.transaction import IsolationLevel

address, user = urlsplit(sys.argv[1]), sys.argv[2]
place = {"host": address.hostname, "port": address.port}

cursor = connect(**place, user=user, catalog="tessera", schema="plant").cursor()
rows = cursor.execute("SELECT line, celsius, time FROM climate WHERE line = ?", ("a",)).fetchall()
assert rows[0][:2] == ["a", 21.5], rows
assert datetime.now() - rows[0][2] < timedelta(days=1), rows
cursor.execute("SELECT ?, ?, ?, ?", (1, 2.5, datetime(2026, 1, 2, 3, 4, 5), None))
assert cursor.fetchall() == [[1, 2.5, datetime(2026, 1, 2, 3, 4, 5), None]]
assert len(cursor.execute("SELECT v FROM long").fetchall()) == 30_000
try:
    cursor.execute("SELECT * FROM nothing").fetchall()
    raise AssertionError("a missing table was found")
except TrinoUserError as error:
    assert error.error_name == "TABLE_NOT_FOUND", error

engine = create_engine(URL.create("trino", username=user, **place, database="tessera/plant"))
found = inspect(engine)
assert found.get_schema_names() == ["plant"], found.get_schema_names()
assert found.get_table_names() == ["climate", "long"], found.get_table_names()
assert found.has_table("climate") and not found.has_table("nothing")
assert found.get_indexes("climate") == []
climate = Table("climate", MetaData(), autoload_with=engine)
hour = func.date_trunc("hour", climate.c.time)
statement = select(climate.c.line, func.avg(climate.c.celsius)).group_by(climate.c.line, hour)
with engine.connect() as connection:
    assert connection.execute(statement.limit(5)).fetchall() == [("a", 21.5)]

frame = pandas.read_sql("SELECT time, line, celsius FROM climate", engine)
assert str(frame.dtypes["time"]).startswith("datetime64"), frame.dtypes
assert frame["celsius"].sum() == 21.5
assert pandas.read_sql_table("long", engine).shape == (30_000, 4)

written = pandas.DataFrame(
    {
        "time": pandas.date_range("2024-05-01", periods=4, freq="h", tz="Europe/Paris"),
        "station": ["north", "south", "it's", "north"],
        "celsius": [1.5, None, -3.25, 1e-7],
        "visits": [1, 2, 3, 2**62],
        "open": [True, False, True, True],
    }
)
assert written.to_sql("weather", engine, index=False) is not None
written.to_sql("weather", engine, index=False, if_exists="replace", method="multi")
later = written.assign(time=written["time"] + pandas.Timedelta(days=1))
assert later.to_sql("weather", engine, index=False, if_exists="append", method="multi") == 4
expected = pandas.concat([written, later], ignore_index=True)
expected["time"] = expected["time"].dt.tz_convert(None)
stored = pandas.read_sql("SELECT * FROM weather ORDER BY time", engine)[list(written.columns)]
pandas.testing.assert_frame_equal(stored, expected, check_dtype=False, check_exact=True)

gaps = pandas.DataFrame(
    {"time": expected["time"][0], "device": [1, 2, 3], "level": [0.5, float("nan"), float("inf")]}
)
gaps.to_sql("gaps", engine, index=False, method="multi")
stored = pandas.read_sql("SELECT time, device, level FROM gaps ORDER BY device", engine)
pandas.testing.assert_frame_equal(stored, gaps, check_dtype=False)
cursor.execute("DROP TABLE gaps").fetchall()

times = pandas.date_range("2024-05-01", periods=1500, freq="s")
wide = pandas.DataFrame({f"c{n}": [(row + n) / 7 for row in range(1500)] for n in range(60)})
wide.assign(time=times).to_sql("wide", engine, index=False, method="multi", chunksize=1000)
stored = pandas.read_sql("SELECT * FROM wide ORDER BY time", engine)[list(wide.columns)]
pandas.testing.assert_frame_equal(stored, wide, check_exact=True)
cursor.execute("DROP TABLE wide").fetchall()

tokyo = datetime(2024, 5, 1, 7, tzinfo=ZoneInfo("Asia/Tokyo"))
cursor.execute("SELECT time AT TIME ZONE 'Asia/Tokyo' FROM weather WHERE time = ?", (tokyo,))
[[found]] = cursor.fetchall()
assert (found, found.tzinfo) == (tokyo, tokyo.tzinfo), found
isolation = {"isolation_level": IsolationLevel.READ_COMMITTED}
transaction = connect(**place, user=user, catalog="tessera", schema="plant", **isolation)
try:
    transaction.cursor().execute("DELETE FROM weather WHERE true").fetchall()
    raise AssertionError("rows were deleted in a transaction")
except TrinoUserError as error:
    assert error.error_name == "AUTOCOMMIT_WRITE_CONFLICT", error
transaction.rollback()
assert cursor.execute("DELETE FROM weather WHERE station = 'north'").rowcount == 4
cursor.execute("DROP TABLE weather").fetchall()
