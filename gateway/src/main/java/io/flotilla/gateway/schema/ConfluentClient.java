package io.flotilla.gateway.schema;

import java.util.stream.Stream;

/**
 * What a request reveals about how its sender counts the message indexes of Protobuf records.
 *
 * @param version the header Confluent-Client-Version, such as python/2.14.0; empty without one
 * @param normalize the query parameter
 */
public record ConfluentClient(String version, boolean normalize) {
    public static final ConfluentClient UNKNOWN = new ConfluentClient("", false);

    /** @param byDefault for Java's serializer, which counts as Confluent's registry does, and for unknown senders */
    boolean countsMapEntries(boolean byDefault) {
        return Stream.of("python/", "go/").anyMatch(version::startsWith)
                || (byDefault && !version.startsWith("javascript/"));
    }
}
