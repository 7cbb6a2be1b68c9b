// Sends 20 messages with the JavaScript SDK, which checks their digests, and handles them with sqs-consumer.
// The environment holds the endpoint and the pair.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { SQS } from "@aws-sdk/client-sqs";
import { Consumer } from "sqs-consumer";

assert.ok(process.env.SQS_ENDPOINT);
const sqs = new SQS({ endpoint: process.env.SQS_ENDPOINT, region: "us-east-1" });
const { QueueUrl } = await sqs.createQueue({ QueueName: "jobs" });
const bodies = Array.from({ length: 20 }, (_, i) => `job ${i} ✓`);
for (const ten of [bodies.slice(0, 10), bodies.slice(10)]) {
  const Entries = ten.map((MessageBody, i) => ({ Id: `${i}`, MessageBody }));
  await sqs.sendMessageBatch({ QueueUrl, Entries });
}

const receiveCounts = new Map();
const consumer = Consumer.create({
  sqs,
  queueUrl: QueueUrl,
  batchSize: 10,
  terminateVisibilityTimeout: true,
  messageSystemAttributeNames: ["ApproximateReceiveCount"],
  async handleMessage(message) {
    const count = message.Attributes.ApproximateReceiveCount;
    if (message.Body === bodies[3] && count === "1") throw new Error("the first try fails");
    receiveCounts.set(message.Body, count);
    return message;
  },
});
consumer.on("processing_error", () => {});
consumer.start();

async function messagesLeft() {
  const AttributeNames = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"];
  const { Attributes } = await sqs.getQueueAttributes({ QueueUrl, AttributeNames });
  return Object.values(Attributes).some((count) => count !== "0");
}
while (await messagesLeft()) await sleep(100);
consumer.stop({ abort: true });

assert.deepEqual(receiveCounts, new Map(bodies.map((body, i) => [body, i === 3 ? "2" : "1"])));
