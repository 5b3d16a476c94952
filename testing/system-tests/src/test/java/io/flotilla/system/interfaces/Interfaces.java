package io.flotilla.system.interfaces;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import io.flotilla.cli.Main;
import io.flotilla.client.AdminConfig;
import io.flotilla.client.ConsumerConfig;
import io.flotilla.client.ProducerConfig;
import io.flotilla.kafka.protocol.SupportedApi;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.config.HttpApiConfig;
import io.flotilla.server.config.ServerKey;
import io.flotilla.server.http.api.HttpApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Lists the interfaces of a built checkout, whose classes must be on the class path. */
record Interfaces(Path root) {
    /** Contributors' scripts that are not in scripts/dev, because the manual shows them. */
    private static final Set<String> UNRELEASED_SCRIPTS =
            Set.of("bench.sh", "chaos.sh", "kafka-suites.sh", "lib.sh", "test.sh");

    Map<String, List<String>> byKind() throws IOException {
        JsonNode chart = new ObjectMapper().readTree(text("distribution/helm/flotilla/values.schema.json"));
        Map<String, List<String>> kinds = new TreeMap<>(Map.of(
                "schemas", schemas(),
                "java", javaApi(),
                "kafka", kafkaVersions(),
                "commands", commands(),
                "scripts", scripts(),
                "configs", configKeys(),
                "metrics", metrics(),
                "routes", routes(),
                "chart", chartValues("", chart)));
        kinds.put("python", LibraryApi.python(root.resolve("sdk/python/flotilla")));
        kinds.put("node", LibraryApi.node(root.resolve("sdk/node/src")));
        return kinds;
    }

    private List<String> schemas() throws IOException {
        return FileDescriptorSet.parseFrom(Files.readAllBytes(root.resolve("proto/target/descriptors.binpb")))
                .getFileList()
                .stream()
                .flatMap(file -> Schemas.describe(file).stream())
                .toList();
    }

    private List<String> javaApi() throws IOException {
        List<String> types = new ArrayList<>();
        for (String module : List.of("client", "test-kit")) {
            String name = module.replace("-", "");
            for (String file : names(module + "/src/main/java/io/flotilla/" + name, "[A-Z]*.java")) {
                types.add("io.flotilla." + name + "." + file.replace(".java", ""));
            }
        }
        return JavaApi.reachableFrom(types);
    }

    private static List<String> kafkaVersions() {
        return Stream.of(SupportedApi.values())
                .flatMap(api -> IntStream.rangeClosed(api.minVersion(), api.maxVersion())
                        .mapToObj(version -> api.key().name + " v" + version))
                .toList();
    }

    private List<String> commands() throws IOException {
        List<String> lines = commands("flotilla", Main.commandLine());
        find("(?s) REPLACED = .*?;", text("cli/src/main/java/io/flotilla/cli/KafkaArguments.java"))
                .flatMap(rules -> find("new Rule\\(\\s*\"?([^\",]+)\"?,\\s*\"([^\"]+)", rules.group()))
                .forEach(rule -> lines.add("rewritten for " + rule.group(1) + ": " + rule.group(2)));
        return lines;
    }

    private static List<String> commands(String name, CommandLine command) {
        List<String> lines = new ArrayList<>(List.of(name));
        command.getCommandSpec().optionsMap().forEach((flag, option) -> {
            if (option.arity().min() == 0) {
                lines.add(name + " " + flag);
            }
            if (option.arity().max() > 0) {
                lines.add(name + " " + flag + " VALUE");
            }
            if (option.completionCandidates() != null) {
                option.completionCandidates()
                        .forEach(value -> lines.add(name + " " + flag + " " + value.toLowerCase(Locale.ROOT)));
            }
        });
        command.getCommandSpec()
                .positionalParameters()
                .forEach(parameter ->
                        lines.add(name + " ARGUMENT " + parameter.index().min()));
        command.getSubcommands().forEach((word, subcommand) -> lines.addAll(commands(name + " " + word, subcommand)));
        return lines;
    }

    /** Takes the flags from the code that parses them, because a help text can outlive its flag. */
    private List<String> scripts() throws IOException {
        List<String> lines = new ArrayList<>();
        names("scripts/kafka", "*.sh").forEach(name -> lines.add("kafka/" + name));
        for (String name : names("scripts", "{*.sh,flotilla}")) {
            if (UNRELEASED_SCRIPTS.contains(name)) {
                continue;
            }
            lines.add(name);
            String code = text("scripts/" + name);
            if (code.contains("cluster_option ")) {
                code += text("scripts/lib/hosts.sh");
            }
            find("(?m)^ *-[-a-z0-9 |]+\\)| = --[-a-z]+ ]", code)
                    .flatMap(flags -> find("--[-a-z0-9.]+", flags.group()))
                    .filter(flag -> !flag.group().equals("--help"))
                    .forEach(flag -> lines.add(name + " " + flag.group()));
        }
        return lines;
    }

    private static List<String> configKeys() {
        return Stream.of(
                        Stream.of(ServerKey.values()).map(key -> "server " + key.key()),
                        Stream.of(BrokerConfigKey.values()).map(key -> "broker " + key.key()),
                        Stream.of(TopicConfigKey.values()).map(key -> "topic " + key.key()),
                        Stream.of(GroupConfigKey.values()).map(key -> "group " + key.key()),
                        ProducerConfig.defaults().keySet().stream().map(key -> "producer " + key),
                        ConsumerConfig.defaults().keySet().stream().map(key -> "consumer " + key),
                        AdminConfig.defaults().keySet().stream().map(key -> "admin " + key))
                .flatMap(keys -> keys)
                .toList();
    }

    /** Reads the source, because a node reports most metrics only while their feature is in use. */
    private List<String> metrics() throws IOException {
        return Stream.concat(
                        find("\\.(gauge|counter|durations)\\(\\s*\"(\\w+)\",", text("server/src/main/java"))
                                .map(metric -> "flotilla_" + metric.group(2) + " " + metric.group(1)),
                        find(
                                        "(?:\"|type=|name=)([A-Z][a-z]\\w+)(?=[\",])",
                                        text("server/src/main/java/io/flotilla/server/jmx"))
                                .map(name -> "jmx " + name.group(1)))
                .toList();
    }

    private List<String> routes() throws IOException {
        List<String> lines = new ArrayList<>();
        var api = new HttpApi(new HttpApiConfig(true, Set.of(), 1), true, Runnable::run, new SystemClock());
        Stream.of(api.routes(), api.registryRoutes(), api.consoleRoutes())
                .flatMap(List::stream)
                .forEach(route -> {
                    String name = route.method() + " " + route.path();
                    lines.add(name);
                    route.parameters().forEach(parameter -> lines.add(name + "?" + parameter));
                });
        find("new Page\\(\\s*\"([^\"]+)\"", text("server/src/main/java"))
                .forEach(page -> lines.add("GET " + page.group(1)));
        return lines;
    }

    private static List<String> chartValues(String prefix, JsonNode schema) {
        List<String> lines = new ArrayList<>();
        schema.path("properties").forEachEntry((key, value) -> {
            lines.add(prefix + key);
            value.path("enum").forEach(choice -> lines.add(prefix + key + "=" + choice.asText()));
            lines.addAll(chartValues(prefix + key + ".", value));
            lines.addAll(chartValues(prefix + key + "[].", value.path("items")));
        });
        return lines;
    }

    private List<String> names(String directory, String glob) throws IOException {
        List<String> names = new ArrayList<>();
        try (var files = Files.newDirectoryStream(root.resolve(directory), glob)) {
            files.forEach(file -> names.add(file.getFileName().toString()));
        }
        return names;
    }

    /** The text of a file, or of all files below a directory. */
    private String text(String path) throws IOException {
        var text = new StringBuilder();
        try (Stream<Path> files = Files.walk(root.resolve(path))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                text.append(Files.readString(file));
            }
        }
        return text.toString();
    }

    private static Stream<MatchResult> find(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results();
    }
}
