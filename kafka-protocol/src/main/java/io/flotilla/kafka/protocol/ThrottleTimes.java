package io.flotilla.kafka.protocol;

import com.google.common.primitives.Ints;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiMessage;

/** Sets {@code throttle_time_ms}, which Kafka's generated responses have without a common interface. */
public final class ThrottleTimes {
    private static final ClassValue<Optional<Method>> SETTERS = new ClassValue<>() {
        @Override
        protected Optional<Method> computeValue(Class<?> type) {
            return Stream.of(type.getMethods())
                    .filter(method -> method.getName().equals("setThrottleTimeMs"))
                    .findFirst();
        }
    };

    private ThrottleTimes() {}

    /** Has no effect on a response that lacks the field, or that is already encoded. */
    public static void set(ApiMessage response, long nanos) {
        Optional<Method> setter = SETTERS.get(response.getClass());
        try {
            if (setter.isPresent()) {
                setter.get().invoke(response, millis(nanos));
            }
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot set the throttle time of " + response.getClass(), e);
        }
    }

    public static int millis(long nanos) {
        return Ints.saturatedCast(TimeUnit.NANOSECONDS.toMillis(nanos));
    }
}
