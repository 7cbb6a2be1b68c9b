"""A client that openapi-python-client generates from the proxy's document."""

from queen_cell_client import AuthenticatedClient, models
from queen_cell_client.api.account import get_account
from queen_cell_client.api.messages import pop, push
from queen_cell_client.api.queues import configure_queue
from queen_cell_client.api.timers import run_timer_operations

from cell import URL, Tenant

client = AuthenticatedClient(URL, token=Tenant().key, raise_on_unexpected_status=True)


def configure(**options):
    body = models.ConfigureQueueBody(queue="jobs", options=models.QueueOptionChanges(**options))
    return configure_queue.sync(client=client, body=body).options


account = get_account.sync(client=client)
assert (account.plan, account.additional_keys) == ("free", []), account
assert get_account.sync(client=AuthenticatedClient(URL, token="qk_wrong")).code == "unauthorized"

configure(lease_time=7)
options = configure(retry_limit=8)
assert (options.lease_time, options.retry_limit) == (7, 8), options

cancel = models.TimerOperation(op=models.TimerOperationOp.CANCEL, queue="jobs", timer_key="k")
cancelled = run_timer_operations.sync(client=client, body=models.RunTimerOperationsBody([cancel]))
assert cancelled.results[0].status == "absent", cancelled

body = models.PushBody([models.PushItem(queue="jobs", payload={"n": 1})] * 50)
assert push.sync(client=client, body=body)[0].status == "queued"
assert pop.sync("jobs", client=client, batch=1).messages[0].data == {"n": 1}
results = (push.sync(client=client, body=body) for _ in range(100))
assert next(result for result in results if not isinstance(result, list)).code == "rate_limited"
