package io.flotilla.client;

/**
 * The topic that a queue is bound to.
 *
 * @param filter selects the records that become jobs; empty selects all
 * @param fromBeginning whether a new queue also takes the records that the topic already has
 */
public record QueueSource(String topic, String filter, boolean fromBeginning) {
    /** Takes the records that are written from now on. */
    public QueueSource(String topic, String filter) {
        this(topic, filter, false);
    }
}
