"""Calls a cell with boto3. The environment holds the endpoint and the pair."""

import json
import os
import urllib.request

import boto3
from botocore.auth import SigV4Auth, SigV4QueryAuth
from botocore.awsrequest import AWSRequest
from botocore.exceptions import ClientError

ENDPOINT = os.environ["SQS_ENDPOINT"]
session = boto3.Session(region_name="eu-west-1")
sqs = session.client("sqs", endpoint_url=ENDPOINT)


def refusal(call, **parameters):
    try:
        call(**parameters)
    except ClientError as error:
        return error
    raise AssertionError(f"not refused: {parameters}")


def receive(queue, **parameters):
    return sqs.receive_message(QueueUrl=queue, MaxNumberOfMessages=10, **parameters).get("Messages", [])


def a_message_comes_back_to_the_letter():
    queue = sqs.create_queue(QueueName="letters")["QueueUrl"]
    assert queue == f"{ENDPOINT}/000000000000/letters", queue
    body = "é\r\n<&>" * 100_000
    attributes = {"raw": {"DataType": "Binary", "BinaryValue": b"\0\xff"}}
    sqs.send_message(QueueUrl=queue, MessageBody=body, MessageAttributes=attributes)
    [message] = receive(queue, MessageAttributeNames=["All"], AttributeNames=["All"])
    assert (message["Body"], message["MessageAttributes"]) == (body, attributes)
    assert message["Attributes"]["SenderId"] == os.environ["AWS_ACCESS_KEY_ID"]
    sqs.delete_message(QueueUrl=queue, ReceiptHandle=message["ReceiptHandle"])


def a_fifo_queue_keeps_order_and_drops_duplicates():
    attributes = {"FifoQueue": "true", "ContentBasedDeduplication": "true"}
    queue = sqs.create_queue(QueueName="steps.fifo", Attributes=attributes)["QueueUrl"]
    entries = [{"Id": str(i), "MessageBody": body, "MessageGroupId": "g"} for i, body in enumerate("abac")]
    assert len(sqs.send_message_batch(QueueUrl=queue, Entries=entries)["Successful"]) == 4
    assert [message["Body"] for message in receive(queue)] == ["a", "b", "c"]


def a_message_that_fails_reaches_the_dead_letter_queue():
    dead = sqs.create_queue(QueueName="dead")["QueueUrl"]
    arn = sqs.get_queue_attributes(QueueUrl=dead, AttributeNames=["QueueArn"])["Attributes"]["QueueArn"]
    assert arn == "arn:aws:sqs:eu-west-1:000000000000:dead", arn
    policy = json.dumps({"deadLetterTargetArn": arn, "maxReceiveCount": 1})
    queue = sqs.create_queue(QueueName="failing", Attributes={"RedrivePolicy": policy})["QueueUrl"]
    sqs.send_message(QueueUrl=queue, MessageBody="poison")
    [message] = receive(queue)
    sqs.change_message_visibility(QueueUrl=queue, ReceiptHandle=message["ReceiptHandle"], VisibilityTimeout=0)
    assert receive(queue) == []
    assert [message["Body"] for message in receive(dead, WaitTimeSeconds=20)] == ["poison"]


def errors_have_their_class_and_code():
    missing = refusal(sqs.get_queue_url, QueueName="missing")
    assert isinstance(missing, sqs.exceptions.QueueDoesNotExist)
    assert missing.response["Error"]["Code"] == "AWS.SimpleQueueService.NonExistentQueue"
    pair = {"aws_access_key_id": os.environ["AWS_ACCESS_KEY_ID"], "aws_secret_access_key": "made-up"}
    stranger = session.client("sqs", endpoint_url=ENDPOINT, **pair)
    assert refusal(stranger.list_queues).response["Error"]["Code"] == "SignatureDoesNotMatch"


def a_presigned_url_speaks_the_query_protocol():
    request = AWSRequest("GET", f"{ENDPOINT}/", params={"Action": "ListQueues", "QueueNamePrefix": "let"})
    SigV4QueryAuth(session.get_credentials(), "sqs", "eu-west-1").add_auth(request)
    with urllib.request.urlopen(request.url) as answer:
        assert f"<QueueUrl>{ENDPOINT}/000000000000/letters</QueueUrl>" in answer.read().decode()


def urls_of_emulators_name_a_queue() -> None:
    sqs.create_queue(QueueName="moved")
    urls = [
        "http://sqs.eu-west-1.localhost.localstack.cloud:4566/000000000000/moved",
        "http://eu-west-1.queue.localhost.localstack.cloud:4566/000000000000/moved",
        "http://localhost:4566/queue/eu-west-1/000000000000/moved",
        "http://elasticmq:9324/queue/moved",
        "http://eu-west-1.goaws.com:4100/100010001000/moved",
    ]
    for url in urls:
        sqs.send_message(QueueUrl=url, MessageBody="as parameter")
        # The URL's host is only a header: the request goes to the cell. With `Date`, botocore sends no `X-Amz-Date`.
        _, _, host, path = url.split("/", 3)
        query = "Action=SendMessage&MessageBody=path"
        request = AWSRequest("GET", f"{ENDPOINT}/{path}?{query}", headers={"Host": host, "Date": "now"})
        SigV4Auth(session.get_credentials(), "sqs", "eu-west-1").add_auth(request)
        urllib.request.urlopen(urllib.request.Request(request.url, headers=dict(request.headers))).close()
    assert len(receive("moved")) == 2 * len(urls)


def a_new_cell_encrypts_a_queue_that_asks() -> None:
    queue = sqs.create_queue(QueueName="sealed", Attributes={"SqsManagedSseEnabled": "true"})["QueueUrl"]
    sqs.send_message(QueueUrl=queue, MessageBody="secret")
    assert [message["Body"] for message in receive(queue)] == ["secret"]
    plain = {"SqsManagedSseEnabled": "false"}
    sqs.set_queue_attributes(QueueUrl=queue, Attributes=plain)
    assert sqs.get_queue_attributes(QueueUrl=queue, AttributeNames=["SqsManagedSseEnabled"])["Attributes"] == plain


a_new_cell_encrypts_a_queue_that_asks()
a_message_comes_back_to_the_letter()
a_fifo_queue_keeps_order_and_drops_duplicates()
a_message_that_fails_reaches_the_dead_letter_queue()
errors_have_their_class_and_code()
a_presigned_url_speaks_the_query_protocol()
urls_of_emulators_name_a_queue()
