package io.flotilla.server.metrics;

import io.prometheus.metrics.config.EscapingScheme;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** All metrics of the node in Prometheus's text format, collected for each scrape. Thread-safe. */
public final class MetricsPage {
    public static final String CONTENT_TYPE = PrometheusTextFormatWriter.CONTENT_TYPE;

    private static final Logger LOG = LoggerFactory.getLogger(MetricsPage.class);

    private final List<MetricGroup> groups = new CopyOnWriteArrayList<>();

    public void add(List<? extends MetricGroup> more) {
        groups.addAll(more);
    }

    /**
     * Renders one scrape at a time. A group that throws is omitted, since the other metrics may help to diagnose it.
     */
    public synchronized String render() {
        MetricSnapshots.Builder all = MetricSnapshots.builder();
        for (MetricGroup group : groups) {
            Readings readings = new Readings();
            try {
                group.read(readings);
                readings.all().forEach(all::metricSnapshot);
            } catch (RuntimeException e) {
                LOG.warn(
                        "failed to collect the metrics of {}, which is a bug",
                        group.getClass().getSimpleName(),
                        e);
            }
        }
        ByteArrayOutputStream page = new ByteArrayOutputStream();
        try {
            PrometheusTextFormatWriter.create().write(page, all.build(), EscapingScheme.DEFAULT);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return page.toString(StandardCharsets.UTF_8);
    }
}
