package io.flotilla.broker.storage.producer;

/**
 * An immutable view of a {@link ProducerStateEntry}, for DescribeProducers.
 *
 * @param lastSequence -1 if the epoch has no batch
 * @param coordinatorEpoch -1 if the producer has no marker
 * @param firstOpenOffset -1 if the producer has no open transaction
 */
public record ActiveProducer(
        long id, int epoch, int lastSequence, long lastAppendMs, int coordinatorEpoch, long firstOpenOffset) {}
