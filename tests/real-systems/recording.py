"""The steps of one recording: start a cluster, run the load, evaluate it and clean up."""

import asyncio
import json
import random
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, closing, suppress
from pathlib import Path
from typing import Any

from cluster import Cluster, wait_until
from experiment import Experiment
from figures import compute_figures
from systems import SYSTEMS
from workload import Workload


async def record(experiment: Experiment, seedbed: str, logs: Path | None) -> dict[str, Any]:
    """Records an experiment once, and returns its entry for `runs`."""
    async with running_cluster(experiment, logs) as cluster:
        phase_s = random.uniform(0, cluster.timer_period_s) if experiment.fault else 0
        await asyncio.sleep(0.3 + phase_s)
        workload = Workload(cluster)
        await workload.run()
        return await evaluate(workload, seedbed)


@asynccontextmanager
async def running_cluster(experiment: Experiment, logs: Path | None) -> AsyncIterator[Cluster]:
    """Provides a cluster in a temporary folder. Signals cancel the task, which cleans up."""
    task = asyncio.current_task()
    assert task is not None
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        asyncio.get_running_loop().add_signal_handler(number, task.cancel)
    with tempfile.TemporaryDirectory(prefix="seedbed-recording-") as name:
        folder = Path(name).resolve()
        try:
            with closing(SYSTEMS[experiment.system](experiment, folder)) as cluster:
                async with asyncio.timeout(experiment.duration_s + 300):
                    await cluster.start()
                    yield cluster
        except Exception:
            for log in sorted(folder.glob("*.log")):
                for line in log.read_text(errors="replace").splitlines()[-5:]:
                    print(f"{log.name}: {line[:200]}", file=sys.stderr)
            raise
        finally:
            if logs:
                logs.mkdir(parents=True, exist_ok=True)
                for file in filter(Path.is_file, folder.iterdir()):
                    shutil.copy(file, logs)


async def evaluate(workload: Workload, seedbed: str) -> dict[str, Any]:
    """Returns the figures of a finished load, and the guarantees that it violated."""
    folder = workload.cluster.folder
    history, final = folder / "history.jsonl", folder / "final.json"
    history.write_text("".join(json.dumps(event) + "\n" for event in workload.events))
    contents = await final_contents(workload.cluster)
    replicas = [{"name": f"n{site}", "contents": data} for site, data in contents.items()]
    final.write_text(json.dumps({"schema": 1, "replicas": replicas}))
    merged = {key: value for data in contents.values() for key, value in data.items()}
    figures = compute_figures(workload, merged)
    if (conflicts := await workload.cluster.conflict_count()) is not None:
        figures["conflicts"] = conflicts
    return {**figures, "violated": violated_guarantees(seedbed, history, final)}


async def final_contents(cluster: Cluster) -> dict[int, dict[str, str]]:
    """Returns the data of each surviving site, once they agree or after 20 s."""
    sites = cluster.experiment.surviving_sites()
    contents: dict[int, dict[str, str]] = {}

    async def converged() -> bool:
        for site in sites:
            with closing(cluster.connect(site)) as connection:
                contents[site] = await connection.contents()
        return all(data == contents[sites[0]] for data in contents.values())

    # Replicas that still differ are a result, which `seedbed check` reports.
    with suppress(TimeoutError):
        await wait_until("the replicas agree", converged, timeout_s=20)
    if missing := set(sites) - set(contents):
        raise TimeoutError(f"could not read the final contents of n{min(missing)}")
    return contents


def violated_guarantees(seedbed: str, history: Path, final: Path) -> list[str]:
    """Runs `seedbed check` on a history and the replicas' final contents."""
    options = ["--guarantee", "ladder", "--final", str(final), "--format", "json"]
    command = [seedbed, "check", str(history), *options]
    result = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
    if result.returncode == 2 or not result.stdout:
        raise ValueError(f"seedbed check failed: {result.stderr}")
    ladder = json.loads(result.stdout)["ladder"]
    return [entry["guarantee"] for entry in ladder if entry["verdict"] == "violated"]
