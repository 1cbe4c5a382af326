"""A librdkafka consumer that commits what it has processed. SIGTERM closes it."""

import argparse
import signal
import sys
import time
from pathlib import Path

from confluent_kafka import Consumer, Producer, TopicPartition


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("bootstrap", "group", "topic"):
        parser.add_argument(name)
    parser.add_argument("--rate", type=float, default=1000, help="records per second")
    parser.add_argument("--commit", type=int, default=5, help="commit interval in seconds")
    parser.add_argument("--limit", type=int, help="exit after this many records")
    parser.add_argument("--stuck", type=int, help="stop reading this partition once the file 'fault' exists")
    parser.add_argument("--small-fetches", action="store_true", help="do not buffer records that Kafka then deletes")
    parser.add_argument("--output", help="copy the records to this topic, exactly once")
    parser.add_argument("--timeout", type=int, default=900, help="transaction timeout in seconds")
    parser.add_argument("--freeze", action="store_true", help="freeze in a transaction once the file 'fault' exists")
    return parser.parse_args()


def faulty() -> bool:
    return Path("fault").exists()


def read(consumer: Consumer, args: argparse.Namespace) -> None:
    count = 0
    while count != args.limit:
        record = consumer.poll(1)
        if record is None or record.error():
            continue
        if record.partition() == args.stuck and faulty():
            consumer.pause([TopicPartition(args.topic, args.stuck)])
            continue
        consumer.store_offsets(record)
        count += 1
        time.sleep(1 / args.rate)


def copy(consumer: Consumer, args: argparse.Namespace) -> None:
    producer = Producer({"bootstrap.servers": args.bootstrap, "transactional.id": args.group, "transaction.timeout.ms": args.timeout * 1000})
    producer.init_transactions()
    while True:
        records = [record for record in consumer.consume(1000, args.commit) if not record.error()]
        if not records:
            continue
        producer.begin_transaction()
        for record in records:
            producer.produce(args.output, record.value(), record.key())
        producer.flush()
        if args.freeze and faulty():
            signal.pause()
        producer.send_offsets_to_transaction(consumer.position(consumer.assignment()), consumer.consumer_group_metadata())
        producer.commit_transaction()


def main() -> None:
    args = arguments()
    config = {
        "bootstrap.servers": args.bootstrap,
        "group.id": args.group,
        "auto.offset.reset": "earliest",
        "auto.commit.interval.ms": args.commit * 1000,
        "enable.auto.offset.store": False,
    }
    if args.small_fetches:
        config |= {"queued.min.messages": 1, "max.partition.fetch.bytes": 1}
    consumer = Consumer(config)
    consumer.subscribe([args.topic])
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    try:
        (copy if args.output else read)(consumer, args)
    finally:
        consumer.close()


main()
