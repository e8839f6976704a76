# Names that are too long for their columns, more services than a graph has colors, and more tasks than fit a screen.
name: customer-portal-production-europe-west

x-small: &small
  image: registry.example.test/platform-team/customer-portal/frontend:2027.01.04-build.18342
  pull_policy: never
  command: sleep 100000
  stop_signal: SIGKILL

services:
  background-image-resizing-worker:
    <<: *small
    deploy: { replicas: 30 }
  storefront:
    <<: *small
    command:
      - sh
      - -c
      - |
        seq 200 | sed 's|.*|GET /api/v2/customers/&/invoices?include=lines,taxes,payments,credit_notes,attachments 200|'
        exec httpd -f
    environment:
      PAYMENT_PROVIDER_WEBHOOK_CALLBACK_URL: https://payments.example.test/v2/webhooks/customer-portal/europe-west
    volumes: ["uploaded-customer-documents:/data"]
    x-wherry: { ingress: "customer-portal.production.europe-west.example.test:80" }
  machine-learning-recommendations:
    <<: *small
    deploy:
      placement: { constraints: [node.labels.accelerator == none-of-the-nodes-has-one] }

volumes:
  uploaded-customer-documents:
