package io.flotilla.client;

import io.flotilla.client.internal.batch.PartitionChoice;
import io.flotilla.client.internal.batch.PartitionChooser;
import io.flotilla.client.internal.batch.PendingRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Plugin instances that an application supplies to a producer.
 *
 * @param partitioner replaces the built-in partitioners
 * @param interceptors invoked for each record, in this order
 */
public record ProducerPlugins(Optional<Partitioner> partitioner, List<ProducerInterceptor> interceptors) {
    public ProducerPlugins {
        interceptors = List.copyOf(interceptors);
    }

    public static ProducerPlugins none() {
        return new ProducerPlugins(Optional.empty(), List.of());
    }

    /**
     * Instantiates the configured classes with their no-argument constructors.
     *
     * @param values the raw configuration values; a Class among them is used directly, whatever its class loader
     * @throws IllegalArgumentException if a class is unusable; the message gives the key, the class and the cause
     */
    static ProducerPlugins ofClasses(ProducerConfig.Extensions extensions, Collection<?> values) {
        List<ProducerInterceptor> interceptors = new ArrayList<>();
        for (String name : extensions.interceptors()) {
            interceptors.add(make(ProducerConfig.INTERCEPTOR_CLASSES, name, ProducerInterceptor.class, values));
        }
        return new ProducerPlugins(
                extensions
                        .partitioner()
                        .map(name -> make(ProducerConfig.PARTITIONER_CLASS, name, Partitioner.class, values)),
                interceptors);
    }

    private static Class<?> load(String className, Collection<?> values) throws ClassNotFoundException {
        for (Object value : values) {
            for (Object element : value instanceof Collection<?> list ? list : Collections.singleton(value)) {
                if (element instanceof Class<?> given && given.getName().equals(className)) {
                    return given;
                }
            }
        }
        ClassLoader loader = Objects.requireNonNullElse(
                Thread.currentThread().getContextClassLoader(), ProducerPlugins.class.getClassLoader());
        return Class.forName(className, true, loader);
    }

    private static <T> T make(String key, String className, Class<T> type, Collection<?> values) {
        try {
            Class<?> found = load(className, values);
            if (!type.isAssignableFrom(found)) {
                throw new IllegalArgumentException(key + "=" + className + " does not implement " + type.getName()
                        + "; specify a class that does");
            }
            return type.cast(found.getConstructor().newInstance());
        } catch (ClassNotFoundException e) {
            throw new IllegalArgumentException(key + "=" + className + " is not on the class path", e);
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(
                    key + "=" + className
                            + " cannot be instantiated: it needs a public no-argument constructor that does not throw",
                    e);
        }
    }

    /** Adapts the custom partitioner to the internal interface, or returns the built-in strategy. */
    PartitionChooser.Factory choosers(PartitionChoice builtIn, int batchBytes, RandomGenerator random) {
        return partitioner
                .<PartitionChooser.Factory>map(
                        own -> topic -> (record, partitions) -> own.partition(view(record), view(partitions)))
                .orElseGet(() -> builtIn.factory(batchBytes, random));
    }

    private static ProducerRecord view(PendingRecord record) {
        PendingRecord.Content content = Objects.requireNonNull(
                record.content(), "a record must be partitioned before it is appended to a batch");
        return new ProducerRecord(
                record.topic(), null, record.timestampMs(), content.key(), content.value(), content.headers());
    }

    private static Partitioner.Partitions view(PartitionChooser.TopicPartitions partitions) {
        return new Partitioner.Partitions() {
            @Override
            public int count() {
                return partitions.count();
            }

            @Override
            public boolean isAvailable(int partition) {
                return partitions.hasLeader(partition);
            }

            @Override
            public int queuedBatches(int partition) {
                return partitions.queuedBatches(partition);
            }
        };
    }
}
