package io.flotilla.server.jmx;

import com.google.common.primitives.Primitives;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.AttributeNotFoundException;
import javax.management.DynamicMBean;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.ReflectionException;

/** A read-only MBean whose attributes are computed on each read. Thread-safe. */
@FunctionalInterface
interface Bean extends DynamicMBean {
    Map<String, Object> attributes();

    /** Advances a moving average. Called periodically, by one thread. */
    default void tick(double elapsedSeconds) {}

    static Bean gauge(Supplier<Object> value) {
        return () -> Map.of("Value", value.get());
    }

    @Override
    default Object getAttribute(String name) throws AttributeNotFoundException {
        return Optional.ofNullable(attributes().get(name)).orElseThrow(() -> new AttributeNotFoundException(name));
    }

    @Override
    default AttributeList getAttributes(String[] names) {
        Map<String, Object> values = attributes();
        return new AttributeList(Stream.of(names)
                .filter(values::containsKey)
                .map(name -> new Attribute(name, values.get(name)))
                .toList());
    }

    @Override
    default MBeanInfo getMBeanInfo() {
        List<MBeanAttributeInfo> infos = new ArrayList<>();
        attributes().forEach((name, value) -> {
            // Kafka declares every hyphenated attribute as a double, whatever its value.
            Class<?> declared = name.contains("-") ? double.class : Primitives.unwrap(value.getClass());
            Class<?> type = name.equals("Value") ? Object.class : declared;
            infos.add(new MBeanAttributeInfo(name, type.getName(), name, true, false, false));
        });
        return new MBeanInfo(Bean.class.getName(), "", infos.toArray(MBeanAttributeInfo[]::new), null, null, null);
    }

    @Override
    default void setAttribute(Attribute attribute) throws AttributeNotFoundException {
        throw new AttributeNotFoundException(attribute.getName() + " is read-only");
    }

    @Override
    default AttributeList setAttributes(AttributeList attributes) {
        return new AttributeList();
    }

    @Override
    default Object invoke(String operation, Object[] arguments, String[] signature) throws ReflectionException {
        throw new ReflectionException(new NoSuchMethodException(operation));
    }
}
