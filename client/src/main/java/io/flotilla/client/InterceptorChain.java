package io.flotilla.client;

import io.flotilla.model.error.FlotillaException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls a producer's interceptors, and logs and ignores their exceptions. Thread-safe if they are. */
final class InterceptorChain {
    private static final Logger LOG = LoggerFactory.getLogger(InterceptorChain.class);

    private final List<ProducerInterceptor> interceptors;

    InterceptorChain(List<ProducerInterceptor> interceptors) {
        this.interceptors = List.copyOf(interceptors);
    }

    /** Passes the record through each interceptor, skipping any that throws. */
    ProducerRecord onSend(ProducerRecord record) {
        ProducerRecord current = record;
        for (ProducerInterceptor interceptor : interceptors) {
            try {
                current = interceptor.onSend(current);
            } catch (RuntimeException e) {
                LOG.warn("Interceptor failed in onSend for topic {}; skipping it for this record", record.topic(), e);
            }
        }
        return current;
    }

    void onAcknowledgement(
            ProducerRecord record, @Nullable RecordMetadata metadata, @Nullable FlotillaException failure) {
        each("in onAcknowledgement", interceptor -> interceptor.onAcknowledgement(record, metadata, failure));
    }

    void close() {
        each("in close", ProducerInterceptor::close);
    }

    private void each(String when, Consumer<ProducerInterceptor> call) {
        for (ProducerInterceptor interceptor : interceptors) {
            try {
                call.accept(interceptor);
            } catch (RuntimeException e) {
                LOG.warn("Interceptor failed {}", when, e);
            }
        }
    }
}
