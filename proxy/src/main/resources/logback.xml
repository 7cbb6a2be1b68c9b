<configuration>
  <appender name="out" class="dev.queencell.platform.process.RepeatedMessages">
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSS} %-5level %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <root level="INFO">
    <appender-ref ref="out"/>
  </root>
  <logger name="org.eclipse.jetty" level="WARN"/>
  <logger name="io.javalin" level="WARN"/>
  <logger name="org.apache.hc" level="WARN"/>
</configuration>
