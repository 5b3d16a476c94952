package io.flotilla.server.jmx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.flotilla.broker.loop.BusyTime;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.server.metrics.Durations;
import io.flotilla.testsupport.ManualClock;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.MBeanServerFactory;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;

class BeansTest {
    @Test
    void aMeterShowsASteadyRateAtOnceAndDecaysWithItsWindow() {
        var count = new AtomicLong();
        var meter = new MeterBean("bytes", count::get);
        for (int i = 0; i < 1_000; i++) {
            count.addAndGet(200);
            meter.tick(2);
            assertThat(value(meter, "FifteenMinuteRate")).isCloseTo(100, within(0.01));
        }
        meter.tick(60);
        assertThat(value(meter, "OneMinuteRate")).isCloseTo(100 / Math.E, within(0.01));
    }

    @Test
    void aLoopThatIsStuckInATaskIsNotIdle() {
        var clock = new ManualClock(Long.MAX_VALUE - 5, 0);
        var stuck = new BusyTime(clock);
        Bean idle = IdleBean.asMeter(List.of(stuck, new BusyTime(clock)));

        stuck.start();
        clock.passMs(1_000);
        idle.tick(1);
        assertThat(value(idle, "MeanRate")).isEqualTo(0.5);

        stuck.stop();
        clock.passMs(1_000);
        idle.tick(1);
        assertThat(value(idle, "MeanRate")).isEqualTo(0.75);
    }

    @Test
    void percentilesFollowRecentSamplesInMilliseconds() {
        var durations = new Durations();
        var histogram = new HistogramBean(durations, false);
        assertThat(histogram.attributes().values()).containsOnly(0L, 0.0);
        for (long ms = 1; ms <= 1_000; ms++) {
            durations.add(ms * 1_000_000);
        }
        histogram.tick(1);
        assertThat(histogram.attributes()).containsAllEntriesOf(Map.of("Min", 1.0, "Max", 1_000.0, "Mean", 500.5));
        assertThat(value(histogram, "StdDev")).isCloseTo(288.8, within(0.1));
        assertThat(value(histogram, "99thPercentile")).isCloseTo(990, within(1.0));

        durations.add(2_000_000);
        histogram.tick(900);
        assertThat(value(histogram, "99thPercentile")).isBetween(1.6, 3.2);
    }

    @Test
    void topicsBeyondTheLimitCountOnlyInTheTotalUntilOneIsDeleted() throws JMException {
        MBeanServer server = MBeanServerFactory.newMBeanServer();
        TopicImage first = TopicImage.empty("first", new TopicId(new UUID(1, 1)));
        TopicImage second = TopicImage.empty("second", new TopicId(new UUID(1, 2)));
        var topics = new AtomicReference<>(TopicsImage.EMPTY.with(first).with(second));
        var traffic = new TrafficBeans(new BeanRegistry(server), () -> MetadataImage.EMPTY.withTopics(topics.get()), 1);
        String messages = TrafficBeans.TOPICS + "MessagesInPerSec";
        var byTopic = new ObjectName(messages + ",topic=*");

        traffic.onPartitionAppended(first.id(), 1, 10);
        traffic.onPartitionAppended(second.id(), 2, 10);
        traffic.refresh();
        assertThat(server.getAttribute(new ObjectName(messages), "Count")).isEqualTo(3L);
        assertThat(server.queryNames(byTopic, null)).containsExactly(new ObjectName(messages + ",topic=first"));

        topics.set(TopicsImage.EMPTY.with(second));
        traffic.refresh();
        traffic.onPartitionAppended(second.id(), 2, 10);
        traffic.refresh();
        assertThat(server.queryNames(byTopic, null)).containsExactly(new ObjectName(messages + ",topic=second"));
    }

    private static double value(Bean bean, String attribute) {
        return (double) Objects.requireNonNull(bean.attributes().get(attribute));
    }
}
