package io.flotilla.system.support;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One scrape of a node's metrics, parsed as strictly as Prometheus parses the text format. */
public final class Scrape {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(5)).build();

    private static final Pattern TYPE = Pattern.compile("# TYPE ([a-z_]+) (counter|gauge|histogram|summary|untyped)");
    private static final Pattern HELP = Pattern.compile("# HELP ([a-z_]+) \\S.*");
    private static final Pattern SAMPLE =
            Pattern.compile("([a-z_]+)(\\{(?:[a-z_]+=\"(?:[^\"\\\\]|\\\\.)*\",?)*})? ([-+.0-9EINaNnf]+)");

    /** Keyed by metric name and labels. */
    private final Map<String, Double> samples = new LinkedHashMap<>();

    private final Set<String> families = new TreeSet<>();

    /** A response from a node's HTTP listener. */
    public record Response(int status, String body) {}

    public static Response get(String endpoint, String path) {
        try {
            HttpResponse<String> response = HTTP.send(
                    HttpRequest.newBuilder(URI.create("http://" + endpoint + path))
                            .timeout(Duration.ofSeconds(10))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            return new Response(response.statusCode(), response.body());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    public static Scrape of(String endpoint) {
        return new Scrape(get(endpoint, "/metrics").body());
    }

    private Scrape(String page) {
        String family = "";
        for (String line : page.split("\n", -1)) {
            Matcher type = TYPE.matcher(line);
            Matcher sample = SAMPLE.matcher(line);
            if (type.matches()) {
                family = type.group(1);
                if (!families.add(family)) {
                    throw new AssertionError(family + " is declared twice");
                }
            } else if (sample.matches()) {
                if (!sample.group(1).startsWith(family)) {
                    throw new AssertionError("a sample of " + family + " has another name: " + line);
                }
                String labels = sample.group(2) == null ? "" : sample.group(2);
                if (samples.put(sample.group(1) + labels, number(sample.group(3))) != null) {
                    throw new AssertionError("duplicate sample: " + line);
                }
            } else if (!line.isEmpty() && !HELP.matcher(line).matches()) {
                throw new AssertionError("invalid line: " + line);
            }
        }
        if (!page.endsWith("\n")) {
            throw new AssertionError("the last line has no line feed");
        }
    }

    private static double number(String text) {
        return text.endsWith("Inf") ? Double.POSITIVE_INFINITY : Double.parseDouble(text);
    }

    /** The metric names, without histogram suffixes. */
    public Set<String> families() {
        return families;
    }

    public boolean has(String name) {
        return samples.containsKey(name);
    }

    /** @param name a metric name, followed by its labels if it has any */
    public double value(String name) {
        Double value = samples.get(name);
        if (value == null) {
            throw new AssertionError("there is no " + name + " in " + samples.keySet());
        }
        return value;
    }
}
