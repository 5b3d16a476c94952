package io.flotilla.server.backup.topic;

import io.flotilla.broker.coordinator.schema.core.Subjects;
import io.flotilla.client.Admin;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.SchemaValidation;
import io.flotilla.model.image.SubjectNameStrategy;
import java.util.Map;
import java.util.function.Consumer;

/** Warns if a restored topic validates its records against a subject without versions. Blocks. */
record ValidationCheck(Admin admin, Consumer<String> notes) {
    void run(String topic, Map<String, String> configs) {
        SchemaValidation validation = SchemaValidation.of(configs);
        if (validation.keyStrategy() == SubjectNameStrategy.TOPIC_NAME) {
            check(topic, "key");
        }
        if (validation.valueStrategy() == SubjectNameStrategy.TOPIC_NAME) {
            check(topic, "value");
        }
    }

    /** The restore is complete, so a failure to check is only a warning too. */
    private void check(String topic, String part) {
        String subject = topic + "-" + part;
        String problem = "has no version, so";
        try {
            if (!Subjects.live(admin.schemas().describe(subject).getSubject()).isEmpty()) {
                return;
            }
        } catch (FlotillaException e) {
            problem = "was not checked (" + e.error().message() + "). If it has no version,";
        }
        notes.accept("Warning: subject " + subject + " " + problem + " the topic rejects every record with a " + part
                + ". Add one with flotilla schemas --register --subject " + subject + ", or set confluent." + part
                + ".schema.validation=false with flotilla configs --alter.");
    }
}
