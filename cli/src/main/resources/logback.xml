<configuration>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder class="io.flotilla.server.EscapingEncoder">
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} - %msg%n%ex{0}</pattern>
    </encoder>
  </appender>
  <!-- A tool speaks through its output; FLOTILLA_LOG_LEVEL=INFO shows what the client does meanwhile. -->
  <logger name="io.flotilla" level="${FLOTILLA_LOG_LEVEL:-WARN}"/>
  <root level="ERROR">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
