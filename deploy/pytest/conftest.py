"""
Provides a Tessera server to the tests in a directory. Copy this file there, or merge it into the
existing `conftest.py`. Install Tessera in the project or globally.

    def test_a_rule(tessera):                     # an empty server
        write = boto3.client("timestream-write")  # talks to it
        tessera.advance("30d")                    # rows expire, scheduled queries run
"""

import json
import os
import shutil
import subprocess
import time
from urllib.request import Request, urlopen

import pytest

START_SECONDS_MAX = 60


class Tessera:
    """A running test server, with its `url` and controls for its data and clock."""

    def __init__(self, url):
        self.url = url

    def reset(self):
        """Deletes everything, and sets the clock to the time of this machine."""
        return self._post("/reset", {})

    def advance(self, by):
        """Moves the clock, which stands still otherwise; units are ms, s, m, h and d."""
        return self._post("/clock/advance", {"by": by})

    def _post(self, path, body):
        request = Request(self.url + path, data=json.dumps(body).encode(), method="POST")
        with urlopen(request) as answer:
            return json.load(answer)["now"]


@pytest.fixture(scope="session")
def tessera_server(tmp_path_factory):
    directory = tmp_path_factory.mktemp("tessera")
    ready = directory / "ready.env"
    # `--no` keeps npx from fetching what is not installed.
    program = ["tessera"] if shutil.which("tessera") else ["npx", "--no", "tessera-db"]
    flags = ["--in-memory", "--clock", "manual", "--port", "0", "--log-level", "warn"]
    files = ["--data", str(directory), "--ready-file", str(ready)]
    process = subprocess.Popen([*program, "serve", *flags, *files], stdout=subprocess.DEVNULL)
    try:
        late = time.monotonic() + START_SECONDS_MAX
        while not ready.exists():
            assert process.poll() is None, "Tessera ended while it started"
            assert time.monotonic() < late, "Tessera did not get ready"
            time.sleep(0.05)
        settings = dict(line.split("=", 1) for line in ready.read_text().splitlines())
        os.environ.update(settings)
        yield Tessera(settings["AWS_ENDPOINT_URL_TIMESTREAM_WRITE"])
    finally:
        process.terminate()
        process.wait()


@pytest.fixture
def tessera(tessera_server):
    tessera_server.reset()
    return tessera_server
