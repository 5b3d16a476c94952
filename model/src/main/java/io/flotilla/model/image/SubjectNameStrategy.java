package io.flotilla.model.image;

import io.flotilla.model.security.Resource;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** How Confluent's serializers name the subject of a key or value. */
public enum SubjectNameStrategy {
    /** TOPIC-key or TOPIC-value. */
    TOPIC_NAME("TopicNameStrategy"),
    /** The record's full name. */
    RECORD_NAME("RecordNameStrategy"),
    /** TOPIC-RECORD. */
    TOPIC_RECORD_NAME("TopicRecordNameStrategy");

    private static final String PACKAGE = "io.confluent.kafka.serializers.subject.";

    /** The capital letter tells orders-shop.Paid from subjects such as orders-eu and orders-types.proto. */
    private static final Pattern TOPIC_RECORD = Pattern.compile("([\\w.-]+)-(?:[^-]*\\.)?\\p{Lu}[^.-]*");

    private final String simpleName;

    SubjectNameStrategy(String simpleName) {
        this.simpleName = simpleName;
    }

    String className() {
        return PACKAGE + simpleName;
    }

    /** The values of a topic config that choose this strategy. */
    Stream<String> names() {
        return Stream.of(className(), simpleName);
    }

    static Optional<SubjectNameStrategy> named(String value) {
        return Stream.of(values())
                .filter(strategy -> strategy.names().anyMatch(value::equals))
                .findFirst();
    }

    /** What precedes the record's name, or "key" or "value", in a subject of the topic. */
    public String prefix(String topic) {
        return this == RECORD_NAME ? "" : topic + "-";
    }

    /** The TOPIC of a subject TOPIC-RECORD, unless the subject has the name of a topic itself. */
    public static Optional<String> topicOfRecord(String subject, Predicate<String> isTopic) {
        Matcher parts = TOPIC_RECORD.matcher(subject);
        return parts.matches() && !isTopic.test(subject) ? Optional.of(parts.group(1)) : Optional.empty();
    }

    /** As {@link #topicOfRecord(String, Predicate)}, with the topics of the image. */
    public static Optional<String> topicOfRecord(String subject, MetadataImage image) {
        return topicOfRecord(subject, image.topics().byName()::containsKey);
    }

    /** The topic that a subject of any strategy belongs to; the subject's own name if it names none. */
    public static String topicOf(String subject, MetadataImage image) {
        return topicOfRecord(subject, image).orElse(Resource.subject(subject).name());
    }
}
